package io.concordkv.sim.chaos;

import io.concordkv.base.real.RealDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A node that runs as a process, across all its restarts. One directory holds its data and its
/// output.
final class RealNode {
  private static final Duration STOP = Duration.ofSeconds(20);

  private final String name;
  private final Path directory;
  private final List<String> command;
  private List<String> membership = List.of();
  private final @Nullable PreloadedFaults spoiler;
  private @Nullable Process process;
  private boolean paused;

  RealNode(String name, Path directory, List<String> command, @Nullable PreloadedFaults spoiler) {
    this.name = name;
    this.directory = directory;
    this.command = List.copyOf(command);
    this.spoiler = spoiler;
  }

  @Nullable PreloadedFaults spoiler() {
    return spoiler;
  }

  boolean alive() {
    return process != null && process.isAlive();
  }

  boolean paused() {
    return paused;
  }

  /// Sets the cluster flags for all later starts.
  void membership(String... flags) {
    membership = List.of(flags);
  }

  /// Deletes the data of the node. The node must not be running.
  void forget() {
    try {
      RealDirectories.deleteTree(directory.resolve("data"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Starts the node with its existing data.
  void start() {
    var all = new ArrayList<>(command);
    all.addAll(membership);
    all.add("--data-dir=" + directory.resolve("data"));
    var builder = new ProcessBuilder(all).redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()));
    if (spoiler != null) {
      builder.environment().putAll(spoiler.environment());
    }
    try {
      Files.createDirectories(directory);
      process = builder.start();
      paused = false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Sends SIGKILL and waits for the end of the process.
  void kill() {
    if (process != null) {
      process.destroyForcibly();
      await(process, STOP);
      paused = false;
    }
  }

  /// Sends SIGTERM and waits for the end of the process. Throws [ChaosFailure] after [#STOP].
  void terminate() {
    if (process != null) {
      resume();
      process.destroy();
      if (!await(process, STOP)) {
        throw new ChaosFailure(name + " did not end within " + STOP + " of a SIGTERM");
      }
    }
  }

  /// Pauses the process with SIGSTOP.
  void pause() {
    signal("STOP");
    paused = true;
  }

  /// Resumes the process with SIGCONT.
  void resume() {
    signal("CONT");
    paused = false;
  }

  private void signal(String signal) {
    if (process == null || !process.isAlive()) {
      return;
    }
    try {
      var kill = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid())).start();
      await(kill, STOP);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean await(Process process, Duration limit) {
    try {
      return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
