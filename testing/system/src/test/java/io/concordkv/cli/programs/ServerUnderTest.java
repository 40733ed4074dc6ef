package io.concordkv.cli.programs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A process of the program, started by its launcher from the packaged build.
public final class ServerUnderTest implements StartedServer {
  public static final int HEAP_MEGABYTES = 512;
  private static final String READY = "ready to serve client requests";
  public static final Path LAUNCHER =
      Path.of(System.getProperty("concord.root", "../..")).toAbsolutePath().resolve("bin/concord");

  private final Process process;
  private final List<String> output = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final Thread reader;

  private ServerUnderTest(Process process, Path log) {
    this.process = process;
    // Reads of a pipe block the carriers of virtual threads. With few processors, the pool may have
    // no thread left for the clients of a test.
    this.reader = Thread.ofPlatform().daemon().start(() -> read(log));
  }

  /// @param log file to which all output is appended
  public static ServerUnderTest start(Path log, List<String> arguments) {
    return start(LAUNCHER, log, arguments);
  }

  /// As [#start(Path, List)], for a process that resolves host names with the file `hosts` only.
  public static ServerUnderTest startWithHosts(Path hosts, Path log, List<String> arguments) {
    var command = command(LAUNCHER, HEAP_MEGABYTES, arguments);
    command.replaceAll(word ->
        word.startsWith("CONCORD_JAVA_OPTS=") ? word + " -Djdk.net.hosts.file=" + hosts : word);
    return start(command, log);
  }

  /// As [#start(Path, List)], with the launcher of another release.
  static ServerUnderTest start(Path launcher, Path log, List<String> arguments) {
    return start(launcher, HEAP_MEGABYTES, log, arguments);
  }

  /// As [#start(Path, Path, List)], with another heap.
  public static ServerUnderTest start(
      Path launcher, int heapMegabytes, Path log, List<String> arguments) {
    return start(command(launcher, heapMegabytes, arguments), log);
  }

  /// As [#start(Path, List)], with further variables of the form `NAME=value`.
  public static ServerUnderTest start(Path log, List<String> variables, List<String> arguments) {
    var command = new ArrayList<>(command(arguments));
    command.addAll(1, variables);
    return start(command, log);
  }

  private static ServerUnderTest start(List<String> command, Path log) {
    try {
      return new ServerUnderTest(
          new ProcessBuilder(command).redirectErrorStream(true).start(), log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the command line of the program, with JVM options for a small heap and a short
  /// warm-up.
  public static List<String> command(List<String> arguments) {
    return command(LAUNCHER, HEAP_MEGABYTES, arguments);
  }

  private static List<String> command(Path launcher, int heapMegabytes, List<String> arguments) {
    var command = new ArrayList<String>();
    command.add("env");
    command.add("CONCORD_JAVA_HOME=" + System.getProperty("java.home"));
    var jdkTls = "io.netty.handler.ssl.noOpenSsl";
    var provider = Boolean.getBoolean(jdkTls) ? " -D" + jdkTls + "=true" : "";
    command.add("CONCORD_JAVA_OPTS=-Xmx" + heapMegabytes + "m -XX:TieredStopAtLevel=1" + provider);
    command.add(launcher.toString());
    command.addAll(arguments);
    return command;
  }

  /// Runs the program to its end.
  public static Ran run(String... arguments) {
    return Ran.program(Map.of(), "", command(List.of(arguments)));
  }

  private void read(Path log) {
    try (var lines = process.inputReader();
        var copy =
            Files.newBufferedWriter(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        copy.write(line);
        copy.newLine();
        copy.flush();
        output.add(line);
        if (line.contains(READY)) {
          ready.complete(null);
        }
      }
    } catch (IOException e) {
      output.add("(the output broke off: " + e.getMessage() + ")");
    }
    ready.completeExceptionally(new AssertionError("the server ended:\n" + output()));
  }

  @Override
  public void awaitReady(Duration limit) {
    try {
      ready.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError("not ready within " + limit + ":\n" + output(), e);
    } catch (ExecutionException e) {
      throw new AssertionError(e.getCause());
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public String output() {
    return String.join("\n", output);
  }

  public long pid() {
    return process.pid();
  }

  public boolean alive() {
    return process.isAlive();
  }

  /// Sends SIGSTOP: the process stops, and its connections stay open.
  public void freeze() {
    signal("STOP");
  }

  public void thaw() {
    signal("CONT");
  }

  private void signal(String name) {
    Ran.program(Map.of(), "", List.of("kill", "-" + name, Long.toString(process.pid())))
        .succeeded();
  }

  /// Sends SIGKILL.
  public void killAtOnce() {
    process.destroyForcibly();
  }

  /// Sends SIGKILL and waits until the process has ended.
  public void kill() {
    process.destroyForcibly();
    awaitExit(Duration.ofSeconds(20));
  }

  @Override
  public void stop() {
    kill();
  }

  /// Sends SIGTERM and returns the exit code.
  public int terminate(Duration limit) {
    process.destroy();
    return awaitExit(limit);
  }

  public int awaitExit(Duration limit) {
    try {
      if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError("still running after " + limit + ":\n" + output());
      }
      reader.join();
      return process.exitValue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
