package io.concordkv.cli.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/// One node of a local cluster.
///
/// @param host name or address at which the node listens; an IPv6 address without brackets
/// @param port client port
/// @param peerPort port for the other nodes
/// @param pid 0 if the node was never started
/// @param started start time, which distinguishes the process from a later one with the same pid
record LocalNode(String name, String host, int port, int peerPort, long pid, Instant started) {
  static final String LOOPBACK = "127.0.0.1";

  /// The state follows the name of the program, which may contain anything.
  private static final Pattern ZOMBIE = Pattern.compile("(?s)^.*\\) [ZX] ");

  static LocalNode planned(String name, String host, int port, int peerPort) {
    return new LocalNode(name, host, port, peerPort, 0, Instant.EPOCH);
  }

  LocalNode running(ProcessHandle process) {
    return new LocalNode(name, host, port, peerPort, process.pid(), startOf(process));
  }

  /// Returns the process if it is still running.
  Optional<ProcessHandle> process() {
    return pid == 0
        ? Optional.empty()
        : ProcessHandle.of(pid)
            .filter(ProcessHandle::isAlive)
            .filter(process -> !isZombie(process.pid()))
            .filter(process -> startOf(process).equals(started));
  }

  /// Whether a process has ended, but its parent has not asked for the exit code. The first process
  /// of a container may never do so.
  private static boolean isZombie(long pid) {
    try {
      return ZOMBIE.matcher(Files.readString(Path.of("/proc", Long.toString(pid), "stat"))).find();
    } catch (IOException e) {
      return false; // it has gone, or this system has no such file
    }
  }

  private static Instant startOf(ProcessHandle process) {
    return process.info().startInstant().orElse(Instant.EPOCH);
  }

  /// Whether the node listens at all addresses of the machine.
  boolean isEverywhere() {
    return host.equals("0.0.0.0") || host.equals("::");
  }

  String listenUrl() {
    return url(host, port);
  }

  /// Returns the address for clients on this machine, as `host:port`.
  String address() {
    return clientUrl().substring("http://".length());
  }

  String clientUrl() {
    return url(isEverywhere() ? LOOPBACK : host, port);
  }

  String peerUrl() {
    return url(isEverywhere() ? LOOPBACK : host, peerPort);
  }

  static String url(String host, int port) {
    return "http://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  String line() {
    return "%s %d %d %s %d %s".formatted(name, port, pid, started, peerPort, host);
  }

  /// Parses a line. One that was stored by a build before 1.0.0 may have only four words.
  static LocalNode parse(String line) {
    var words = line.split(" ");
    int port = Integer.parseInt(words[1]);
    return new LocalNode(
        words[0],
        words.length > 5 ? words[5] : LOOPBACK,
        port,
        words.length > 4 ? Integer.parseInt(words[4]) : port + 1,
        Long.parseLong(words[2]),
        Instant.parse(words[3]));
  }
}
