package io.concordkv.cli.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One Bash that runs the blocks of the type `console` of a page. Only the ports differ.
///
/// The output of a command must equal the lines below it, in which `…` stands for any text.
final class ReaderTerminal implements AutoCloseable {
  static final Path ROOT =
      Path.of(System.getProperty("concord.root", "../..")).toAbsolutePath().normalize();
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Pattern BLOCK = Pattern.compile("(?s)```console\n[$] (.*?)```");

  /// The client ports of `concord cluster start`. Its peer ports follow them.
  private static final List<String> CLUSTER_PORTS = List.of("2379", "22379", "32379");

  /// Also matches the ports of servers that a page starts itself: 2400 to 2406, and 2500 to 2506.
  private static final Pattern PORT =
      Pattern.compile(
          "(?<=127\\.0\\.0\\.1:|127\\.0\\.0\\.1:[$][(][(])(?:[23]?2379|2([45])0([0-6]))\\b");

  private static final int OWN_PORTS = 7;
  private static final int PORTS = 2 * CLUSTER_PORTS.size() + 2 * OWN_PORTS;

  /// The commands that show the result of work in the background, and change nothing.
  private static final Pattern REPEATABLE =
      Pattern.compile("(cat|tail) .*|concord (doctor|node list.*|\\S+ shadow status)");

  /// The lines that a backup command adds when it takes longer than 5 s.
  private static final Pattern PROGRESS =
      Pattern.compile("(?m)^(saving|restoring|verifying|pruning|reading)\\b.*, \\d+\\.\\d s\n");

  private final int firstPort = consecutivePorts();
  private final Path output;
  private final Path status;
  private final Process shell;

  /// Opens the shell in the checkout. Its temporary files are in `directory`.
  ReaderTerminal(Path directory) throws IOException {
    output = directory.resolve("output");
    status = directory.resolve("status");
    var builder =
        new ProcessBuilder("bash")
            .directory(ROOT.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("shell.log").toFile());
    var environment = builder.environment();
    environment.put("TMPDIR", directory.toString());
    environment.put("SERVER_CLIENT_PORT_BASE", Integer.toString(firstPort));
    environment.put("SERVER_PEER_PORT_BASE", Integer.toString(firstPort + CLUSTER_PORTS.size()));
    environment.put("CONCORD_COMMAND_TIMEOUT", "60s");
    environment.put("no_proxy", "127.0.0.1");
    environment.putIfAbsent("CONCORD_JAVA_OPTS", "-Xmx256m -XX:TieredStopAtLevel=1");
    shell = builder.start();
  }

  private static int consecutivePorts() {
    var ports = LoopbackPorts.free(PORTS);
    return ports.getLast() - ports.getFirst() == PORTS - 1 ? ports.getFirst() : consecutivePorts();
  }

  /// Prepares the shell as `make cluster` does, with `members` members.
  void startCluster(int members) {
    expect("export PATH=\"$PWD/bin:$PATH\" CONCORD_ENDPOINTS=127.0.0.1:2379", "");
    expect("cd \"$(mktemp -d)\"", "");
    expect(
        "concord cluster start --dir=trial --node-count=" + members,
        "… cluster stop --dir=…/trial");
  }

  /// Runs all commands of `page`, a path below `docs`.
  void follow(String page) throws IOException {
    follow(page, "");
  }

  /// Runs the commands of `page` from the first occurrence of `start` to its end.
  void follow(String page, String start) throws IOException {
    var all = Files.readString(ROOT.resolve("docs").resolve(page));
    var text = all.substring(all.indexOf(start));
    var blocks = BLOCK.matcher(text).results().toList();
    assertThat(blocks).isNotEmpty();
    for (var block : blocks) {
      for (var step : block.group(1).split("\n[$] ", -1)) {
        // A command continues after a backslash.
        var parts = step.split("(?<!\\\\)\n", 2);
        expect(parts[0], parts.length > 1 ? parts[1] : "");
      }
    }
  }

  /// Runs a command. It must fail exactly if `printed` has an error.
  void expect(String command, String printed) {
    var expected =
        Pattern.compile(
            Stream.of(withOwnPorts(printed).strip().split("\n?…\n?", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*")),
            Pattern.DOTALL);
    if (REPEATABLE.matcher(command).matches()) {
      Eventually.holds(command, PATIENCE, () -> expected.matcher(run(command)).matches());
    } else {
      assertThat(run(command)).as(command).matches(expected);
    }
    assertThat(read(status).equals("0")).as(command).isNotEqualTo(printed.contains("Error:"));
  }

  private String withOwnPorts(String text) {
    return PORT.matcher(text).replaceAll(port -> Integer.toString(firstPort + offset(port)));
  }

  private static int offset(MatchResult port) {
    if (port.group(1) == null) {
      return CLUSTER_PORTS.indexOf(port.group());
    }
    int first = 2 * CLUSTER_PORTS.size() + (port.group(1).equals("4") ? 0 : OWN_PORTS);
    return first + Integer.parseInt(port.group(2));
  }

  private String run(String command) {
    try {
      Files.writeString(status, "");
      var input = shell.outputWriter(UTF_8);
      input.write(
          "{ %s\n} </dev/null >'%s' 2>&1; echo $? >'%s'\n"
              .formatted(withOwnPorts(command), output, status));
      input.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Eventually.holds(command + " ends", PATIENCE, () -> !read(status).isEmpty());
    var printed = read(output);
    System.out.println("$ " + command + "\n" + printed);
    return PROGRESS.matcher(printed).replaceAll("");
  }

  private static String read(Path file) {
    try {
      return Files.readString(file).replace("\r", "").strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Ends the shell, its jobs, and the cluster in `trial`.
  @Override
  public void close() {
    try {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      var _ = run("test ! -e trial/nodes || concord cluster stop --dir=trial");
    } finally {
      shell.destroyForcibly();
    }
  }
}
