package io.concordkv.cli.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.help.CommandGroup;
import io.concordkv.cli.process.SnapshotFiles;
import io.concordkv.cli.text.WordSplitter;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The groups and the examples of `--help`.
@Tag("heavy")
final class HelpTest {
  private static List<String> grouped() {
    return Stream.of(CommandGroup.values()).flatMap(group -> group.commands().stream()).toList();
  }

  @Test
  void each_command_is_in_one_group_before_the_options() {
    var names = new TreeSet<>(AllCommands.PROGRAMS.keySet());
    AllCommands.root().getSubcommands().values().forEach(each -> names.add(each.getCommandName()));
    assertThat(grouped()).containsExactlyInAnyOrderElementsOf(names);

    var help = CommandRun.printing(_ -> CommandRun.run("--help").exit()).succeeded();
    var lines =
        Stream.concat(
            grouped().stream().map(name -> "\n  " + name + " "),
            Stream.of("\nOptions:", "--endpoints="));
    assertThat(help).containsSubsequence(lines.toList());
  }

  @Test
  void the_help_of_each_command_has_an_example_and_its_own_options() {
    AllCommands.tree(AllCommands.root())
        .forEach(command -> {
          var spec = command.getCommandSpec();
          var help = command.getUsageMessage();
          assertThat(help).containsPattern("\nExamples:\n  .*" + spec.qualifiedName() + "\\b");
          spec.options().stream()
              .filter(option -> !option.hidden() && !option.inherited())
              .forEach(option -> assertThat(help).contains(option.longestName()));
        });
    assertThat(CommandRun.help("endpoint health")).contains("--cluster").doesNotContain("--cacert");
    assertThat(CommandRun.help("shell")).contains("Examples:");
    for (var program : AllCommands.PROGRAMS.keySet()) {
      assertThat(AllCommands.help(program)).contains("\nExamples:\n  concord " + program);
    }
  }

  @Test
  void each_example_parses() {
    var examples =
        grouped().stream().flatMap(name -> CommandExamples.of("concord " + name).stream());
    for (var example : Stream.concat(CommandExamples.of("concord").stream(), examples).toList()) {
      // Without the parts for the shell: a pipe, a redirection, a comment.
      var words =
          WordSplitter.of(
              example.replaceFirst("^.*?concord ", "").replaceFirst(" +(>>?|#) .*", ""));
      var name = words.getFirst();
      var rest = words.subList(1, words.size());
      if (name.equals("snapshot")
          ? SnapshotFiles.knows(rest)
          : AllCommands.PROGRAMS.containsKey(name)) {
        assertNamedInHelp(name, rest);
      } else {
        var parsed = AllCommands.root().parseArgs(words.toArray(String[]::new)).asCommandLineList();
        assertThat(example).contains(parsed.getLast().getCommandSpec().qualifiedName());
      }
    }
  }

  /// These programs cannot parse their arguments without running.
  private static void assertNamedInHelp(String program, List<String> arguments) {
    var help =
        arguments.contains("gateway")
            ? AllCommands.help(program, "gateway", "start")
            : AllCommands.help(program);
    var explanation = help.replaceAll("\nExamples:\n(  .*\n)+", "");
    for (int i = 0; i < arguments.size(); i++) {
      if (i == 0 || arguments.get(i).startsWith("--")) {
        assertThat(explanation)
            .containsPattern(arguments.get(i).replaceFirst("=.*", "") + "(?![\\w-])");
      }
    }
  }
}
