package io.concordkv.cli.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.join.InitCommand;
import io.concordkv.cli.process.RecoverCommand;
import io.concordkv.cli.programs.Ran;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Runs the blocks of one section of docs/operate/recovery.md in order, in the process of the test.
/// The output of a command must contain each line below it.
final class Runbook implements AutoCloseable {
  private static final Path PAGE =
      Path.of(System.getProperty("concord.root", "../.."), "docs/operate/recovery.md");
  private static final Pattern BLOCK = Pattern.compile("(?s)```console\n[$] (.*?)\n```");
  private static final Pattern VARIABLE = Pattern.compile("[$]([A-Z_]+)");

  /// The commands that wait for work in the background, and change nothing.
  private static final Pattern REPEATABLE =
      Pattern.compile("concord (doctor|endpoint health .*|member can-stop .*|\\S+ get .*)");

  private final ArrayDeque<String> blocks = new ArrayDeque<>();
  private final Map<String, String> variables = new HashMap<>();

  Runbook(String section, Map<String, String> environment) throws IOException {
    var text = Files.readString(PAGE).split("\n##+ " + section + "\n", 2)[1].split("\n##", 2)[0];
    BLOCK.matcher(text).results().forEach(block -> blocks.add(block.group(1)));
    variables.putAll(environment);
  }

  /// Sets the variables of the page for the first member of `cluster`.
  Runbook(String section, TestCluster cluster) throws IOException {
    this(section, Map.of());
    set("CONCORD_ENDPOINTS", cluster.url(0));
    set("CONCORD_CACERT", cluster.certificates().file("authority.pem"));
    set("CONCORD_CERT", cluster.certificates().file("client.pem"));
    set("CONCORD_KEY", cluster.certificates().file("client.key"));
    set("CONCORD_USER", "root:" + TestCluster.PASSWORD);
    set("CONCORD_COMMAND_TIMEOUT", "60s");
    set("CONCORD_DIAL_TIMEOUT", "60s");
  }

  void set(String variable, Object value) {
    variables.put(variable, value.toString());
  }

  /// Omits a block that does not apply to the cluster.
  void skip() {
    blocks.remove();
  }

  /// Runs the next block, and returns the output of its last command.
  String step() {
    var printed = "";
    for (var step : blocks.remove().split("\n[$] ", -1)) {
      var lines = step.lines().toList();
      var command = lines.getFirst();
      var expected = lines.subList(1, lines.size());
      var ran =
          Eventually.until(
              () -> run(command),
              each ->
                  REPEATABLE.matcher(command).matches()
                      ? each.exit() == 0
                          && expected.stream().allMatch((each.err() + each.out())::contains)
                      : !each.err().contains("unhealthy cluster"));
      printed = ran.err() + ran.succeeded();
      for (var line : expected) {
        assertThat(printed).as(command).contains(line);
      }
    }
    return printed;
  }

  private Ran run(String command) {
    var parts = command.split("(?= [|>] )", 2);
    var words = Stream.of(parts[0].split(" ", -1)).skip(1).map(this::expand).toList();
    var ran = execute(variables, "", words);
    return parts.length == 1 ? ran : pipe(ran, parts[1]);
  }

  /// Runs a command of the manual, including those that are no clients.
  static Ran execute(Map<String, String> environment, String input, List<String> words) {
    return switch (words.getFirst()) {
      case "recover" ->
          LocalCommand.printing(RecoverCommand::run, words.stream().skip(1).toArray(String[]::new));
      case "cluster" ->
          LocalCommand.printing(
              flags -> InitCommand.run(flags, environment, System.out, System.err),
              words.stream().skip(2).toArray(String[]::new));
      default -> LocalCommand.run(environment, input, words);
    };
  }

  private String expand(String word) {
    return VARIABLE
        .matcher(word)
        .replaceAll(name -> Objects.requireNonNull(variables.get(name.group(1)), name.group()));
  }

  /// Lets Bash do the pipes or the redirection after a command.
  private Ran pipe(Ran ran, String rest) {
    try {
      var shell = new ProcessBuilder(List.of("bash", "-c", "cat" + rest));
      shell.environment().putAll(variables);
      var process = shell.redirectErrorStream(true).start();
      try (var input = process.outputWriter(UTF_8)) {
        input.write(ran.succeeded());
      }
      var out = new String(process.getInputStream().readAllBytes(), UTF_8);
      return new Ran(process.onExit().join().exitValue(), out, ran.err());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    assertThat(blocks).as("the blocks that did not run").isEmpty();
  }
}
