package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.shell.SharedCommands;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

@Tag("heavy")
final class CommandRunnerTest {
  private static CommandLine line() {
    return SharedCommands.line(new RootCommand(session()));
  }

  private static CommandSession session() {
    return new CommandSession(
        InputStream.nullInputStream(),
        new ResultOutput(new ByteArrayOutputStream()),
        new PrintStream(new ByteArrayOutputStream()),
        Map.of("CONCORD_ENDPOINTS", "127.0.0.1:1"));
  }

  static Stream<List<String>> commands() {
    var all = new ArrayList<List<String>>();
    collect(line(), List.of(), all);
    assertThat(all).contains(List.of(), List.of("put"), List.of("member", "replace"));
    return all.stream();
  }

  private static void collect(CommandLine line, List<String> words, List<List<String>> all) {
    all.add(words);
    line.getSubcommands()
        .forEach((name, below) -> {
          var longer = new ArrayList<>(words);
          longer.add(name);
          collect(below, longer, all);
        });
  }

  /// The commands of a cluster, without those for files, and without those that take any words:
  /// `lock`, `member can-stop` and the queries.
  static Stream<List<String>> clusterCommands() {
    return commands()
        .filter(
            words -> !String.join(" ", words).matches("index (search|aggregate)|member can-stop"))
        .filter(words ->
            words.isEmpty() || !List.of("engine", "dump", "lock").contains(words.getFirst()));
  }

  @ParameterizedTest
  @MethodSource("clusterCommands")
  void surplus_arguments_are_refused(List<String> words) {
    var typed = new ArrayList<>(words);
    typed.addAll(List.of("1", "2", "3", "4"));
    try (var session = session()) {
      var line = SharedCommands.line(new RootCommand(session), typed);
      assertThat(line.execute(typed.toArray(new String[0]))).isIn(1, 128);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "w k, watch",
    "WATC k, watch",
    "--endpoints w -w json --hex wat k, watch",
    "--keyspace=series series list, series",
    "--user index get k, get",
    "watche, watchers",
    "do, downgrade",
    "doc, doctor"
  })
  void a_later_command_does_not_take_a_short_name(String typed, String command) {
    var parsed = line().parseArgs(typed.split(" "));
    assertThat(parsed.subcommand().commandSpec().name()).isEqualTo(command);
  }

  @ParameterizedTest
  @CsvSource({
    "get put, get",
    "--endpoints a:1 -w=json --hex member list, member",
    "engine list, engine",
    "ge k,",
    "--help get,",
    "-hV get,",
    "--user put get k,",
    "--user,",
    "help get,",
    "completion bash,"
  })
  void a_line_has_only_the_named_command_unless_others_matter(String typed, @Nullable String only) {
    var line = SharedCommands.line(new RootCommand(session()), List.of(typed.split(" ")));
    if (only == null) {
      assertThat(line.getSubcommands()).containsKeys("put", "get", "dump", "migrate", "engine");
    } else {
      assertThat(line.getSubcommands()).containsOnlyKeys(only);
    }
  }

  @Test
  void names_of_commands_may_be_shortened() {
    var list = line().parseArgs("me", "li").subcommand().subcommand().commandSpec();
    assertThat(list.qualifiedName()).endsWith("member list");
  }

  @Test
  void a_switch_consumes_no_argument_and_may_be_repeated() {
    var line = line();
    line.parseArgs(
        "--endpoints=a:1", "get", "--hex", "true", "--endpoints=b:1", "--limit=1", "--limit=2");
    var get = Objects.requireNonNull(line.getSubcommands().get("get")).getParseResult();
    assertThat(get.matchedPositional(0).stringValues()).containsExactly("true");
    assertThat(get.<Long>matchedOptionValue("--limit", 0L)).isEqualTo(2);
  }

  @Test
  void arguments_are_not_replaced_by_files() {
    var line = line();
    line.parseArgs("put", "@/etc/hostname", "@@x", "--", "--hex", "-1");
    var put = Objects.requireNonNull(line.getSubcommands().get("put")).getParseResult();
    assertThat(put.matchedPositional(0).stringValues())
        .containsExactly("@/etc/hostname", "@@x", "--hex", "-1");
  }

  @ParameterizedTest
  @MethodSource("commands")
  void every_command_has_a_help_text(List<String> words) {
    var printed = new StringWriter();
    var line =
        SharedCommands.line(new RootCommand(session()), words).setOut(new PrintWriter(printed));
    var asked = new ArrayList<>(words);
    asked.add("--help");

    assertThat(line.execute(asked.toArray(new String[0]))).isZero();
    var command = line;
    for (var word : words) {
      command = Objects.requireNonNull(command.getSubcommands().get(word));
    }
    assertThat(printed.toString())
        .startsWith("Usage: " + command.getCommandSpec().qualifiedName() + " ")
        .contains("--help");
  }
}
