package io.concordkv.testkit;

import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A server or another long-running program that a test has started. Both of its output streams are
/// appended to a log file. A wait that fails throws an [IllegalStateException] with that output.
/// Any thread may call it.
public class ChildProcess implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(5);
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(20);

  private final Process process;
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  /// The unread part of the log; null once the process has ended and its output is complete. The
  /// file stays open because a test may move or delete it.
  private @Nullable InputStream unread;

  public ChildProcess(List<String> command, Path log) {
    this(new ProcessBuilder(command), log);
  }

  /// Starts the program, and does not wait for it.
  ///
  /// @param log a file in an existing directory. Processes that run at the same time and share a
  ///   file have each other's lines in their [#output]
  public ChildProcess(ProcessBuilder program, Path log) {
    var file = log.toFile();
    long earlierBytes = file.length();
    try {
      process = program.redirectErrorStream(true).redirectOutput(Redirect.appendTo(file)).start();
      unread = new FileInputStream(file);
      unread.skipNBytes(earlierBytes);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + program.command(), e);
    }
  }

  /// Returns the lines that this process has written so far.
  public final String output() {
    return text().lines().collect(Collectors.joining("\n"));
  }

  private synchronized String text() {
    if (unread != null) {
      boolean ended = !alive();
      try {
        unread.transferTo(output);
        if (ended) {
          unread.close();
          unread = null;
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return output.toString(StandardCharsets.UTF_8);
  }

  /// Waits until the output contains `text`.
  public final void awaitOutput(String text, Duration limit) {
    await("the output '" + text + "'", limit, () -> text().contains(text));
  }

  /// Waits until `port` of the loopback address accepts connections.
  public final void awaitPort(int port, Duration limit) {
    await("the port " + port, limit, () -> accepts(port));
  }

  private static boolean accepts(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  /// Waits for an effect of the process. It fails as soon as the process ends without that effect.
  public final void await(String what, Duration limit, BooleanSupplier effect) {
    long startNanos = System.nanoTime();
    for (boolean running = true; !effect.getAsBoolean(); running = !endsWithin(POLL)) {
      if (!running) {
        throw new IllegalStateException("the process ended before " + what + ":\n" + output());
      } else if (System.nanoTime() - startNanos > limit.toNanos()) {
        throw new IllegalStateException("not within " + limit + ": " + what + "\n" + output());
      }
    }
  }

  public final long pid() {
    return process.pid();
  }

  public final ProcessHandle handle() {
    return process.toHandle();
  }

  public final boolean alive() {
    return process.isAlive();
  }

  /// Sends SIGSTOP: the process stops, and its connections stay open.
  public final void freeze() {
    signal("STOP");
  }

  /// Sends SIGCONT.
  public final void thaw() {
    signal("CONT");
  }

  /// Sends the signal with this name, such as `HUP`.
  public final void signal(String name) {
    try {
      var kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid()).start();
      if (kill.waitFor() != 0) {
        throw new IllegalStateException("cannot send SIG" + name + ":\n" + output());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Sends SIGKILL.
  public final void killAtOnce() {
    process.destroyForcibly();
  }

  /// Sends SIGKILL and waits until the process has ended.
  public final void kill() {
    killAtOnce();
    awaitExit(KILL_TIMEOUT);
  }

  /// Sends SIGTERM and returns the exit code.
  public final int terminate(Duration limit) {
    process.destroy();
    return awaitExit(limit);
  }

  /// Returns the exit code.
  public final int awaitExit(Duration limit) {
    boolean ended = endsWithin(limit);
    // This also completes the output, before another process can append to the log.
    var text = output();
    if (!ended) {
      throw new IllegalStateException("still running after " + limit + ":\n" + text);
    }
    return process.exitValue();
  }

  /// Waits for the end of the process, and returns false if it still runs after `limit`.
  public final boolean endsWithin(Duration limit) {
    try {
      return process.waitFor(limit);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Kills the process.
  @Override
  public final void close() {
    kill();
  }
}
