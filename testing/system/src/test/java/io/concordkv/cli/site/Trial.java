package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The processes of `concord cluster start`, and commands as the manual writes them.
final class Trial implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(90);

  private static final int PORTS = 18;
  private static final Pattern EXPORT = Pattern.compile("export ([A-Z]+)=(\\S+)");

  private final Path directory;
  private final int firstPort = consecutivePorts();
  private final Map<String, String> variables = new TreeMap<>();

  Trial(Path directory) {
    this.directory = directory;
  }

  private static int consecutivePorts() {
    var ports = LoopbackPorts.free(PORTS);
    return ports.getLast() - ports.getFirst() == PORTS - 1 ? ports.getFirst() : consecutivePorts();
  }

  Ran run(String line) {
    var expanded =
        Pattern.compile("[$]([A-Z]+)").matcher(line).replaceAll(name -> endpoints(name.group(1)));
    var words = Stream.of(expanded.split(" +")).skip(1).toList();
    if (!words.getFirst().equals("cluster")) {
      return LocalCommand.run(Map.of(), "", words);
    }
    var command =
        Stream.of(
                List.of(ServerUnderTest.LAUNCHER.toString()),
                words,
                List.of(
                    "--dir=" + directory,
                    "--config=/dev/null",
                    "--client-port-base=" + firstPort,
                    "--peer-port-base=" + (firstPort + PORTS / 3)))
            .flatMap(List::stream)
            .toList();
    var ran =
        Ran.program(
            Map.of(
                "CONCORD_JAVA_OPTS",
                System.getenv()
                    .getOrDefault("CONCORD_JAVA_OPTS", "-Xmx256m -XX:TieredStopAtLevel=1")),
            "",
            command,
            2 * PATIENCE.toSeconds());
    EXPORT
        .matcher(ran.out())
        .results()
        .forEach(each -> variables.put(each.group(1), each.group(2)));
    return ran;
  }

  /// Repeats a command until its output has all `parts`. It must fail exactly if one begins with
  /// `Error`.
  void expect(String line, String... parts) {
    var last = new AtomicReference<Ran>();
    boolean fails = Stream.of(parts).anyMatch(part -> part.startsWith("Error"));
    try {
      Eventually.holds(
          line,
          PATIENCE,
          () -> {
            var ran = run(line);
            last.set(ran);
            return (ran.exit() != 0) == fails
                && Stream.of(parts).allMatch((ran.out() + ran.err())::contains);
          });
    } finally {
      System.out.println("$ " + line + "\n" + last.get());
    }
  }

  /// Runs the blocks of the type `console` in a section of the manual's drills.
  void follow(String drill) throws IOException {
    var page = Path.of(System.getProperty("concord.root", "../.."), "docs/operate/drills.md");
    var text = Files.readString(page).split("\n## " + drill + "\n", 2)[1].split("\n## ", 2)[0];
    var blocks = Pattern.compile("(?s)```console\n[$] (.*?)```").matcher(text).results().toList();
    assertThat(blocks).isNotEmpty();
    for (var block : blocks) {
      for (var step : block.group(1).split("\n[$] ", -1)) {
        expect(step.lines().findFirst().orElseThrow(), step.lines().skip(1).toArray(String[]::new));
      }
    }
  }

  String endpoints(String site) {
    return Objects.requireNonNull(variables.get(site), site);
  }

  ClientOptions options(String... sites) {
    return ClientOptions.of(
        Stream.of(sites)
            .flatMap(site -> Stream.of(endpoints(site).split(",")))
            .toArray(String[]::new));
  }

  /// Ends the processes of the nodes at the endpoints of `site`, without a warning.
  void kill(String site) throws IOException {
    var own = directory.resolve(site.toLowerCase(Locale.ROOT));
    for (var line : Files.readAllLines((Files.exists(own) ? own : directory).resolve("nodes"))) {
      var words = line.split(" ", -1);
      if ((endpoints(site) + ",").contains(":" + words[1] + ",")) {
        ProcessHandle.of(Long.parseLong(words[2])).ifPresent(ProcessHandle::destroyForcibly);
      }
    }
  }

  /// Whether a call has a response.
  static boolean succeeds(Runnable call) {
    try {
      call.run();
      return true;
    } catch (ClientException failed) {
      return false;
    }
  }

  @Override
  public void close() {
    var _ = run("concord cluster stop");
  }
}
