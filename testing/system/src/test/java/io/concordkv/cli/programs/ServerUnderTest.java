package io.concordkv.cli.programs;

import io.concordkv.testkit.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A process of the program, started by its launcher from the packaged build.
public final class ServerUnderTest extends ChildProcess implements StartedServer {
  public static final int HEAP_MEGABYTES = 512;

  /// The log line of a server that serves clients.
  public static final String READY = "ready to serve client requests";

  public static final Path LAUNCHER =
      Path.of(System.getProperty("concord.root", "../..")).toAbsolutePath().resolve("bin/concord");

  private ServerUnderTest(List<String> command, Path log) {
    super(command, log);
  }

  /// @param log file to which all output is appended
  public static ServerUnderTest start(Path log, List<String> arguments) {
    return start(LAUNCHER, HEAP_MEGABYTES, log, arguments);
  }

  /// As [#start(Path, List)], for a process that resolves host names with the file `hosts` only.
  public static ServerUnderTest startWithHosts(Path hosts, Path log, List<String> arguments) {
    var command = command(LAUNCHER, HEAP_MEGABYTES, arguments);
    command.replaceAll(word ->
        word.startsWith("CONCORD_JAVA_OPTS=") ? word + " -Djdk.net.hosts.file=" + hosts : word);
    return new ServerUnderTest(command, log);
  }

  /// As [#start(Path, List)], with the launcher of any release and another heap.
  public static ServerUnderTest start(
      Path launcher, int heapMegabytes, Path log, List<String> arguments) {
    return new ServerUnderTest(command(launcher, heapMegabytes, arguments), log);
  }

  /// As [#start(Path, List)], with further variables of the form `NAME=value`.
  public static ServerUnderTest start(Path log, List<String> variables, List<String> arguments) {
    var command = new ArrayList<>(command(arguments));
    command.addAll(1, variables);
    return new ServerUnderTest(command, log);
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

  @Override
  public void awaitReady(Duration limit) {
    awaitOutput(READY, limit);
  }

  @Override
  public void stop() {
    kill();
  }
}
