package io.concordkv.cli.help;

import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Writes the help of a command: purpose, examples, subcommands, and then options. Only the help of
/// `concord` itself lists the options of all commands.
public final class HelpLayout implements IHelpSectionRenderer {
  private static final String SECTION = "all";
  private static final int NAME_COLUMNS = 17;

  private HelpLayout() {}

  /// Gives this layout to `line` and to its present subcommands.
  public static CommandLine install(CommandLine line) {
    return line.setHelpSectionKeys(List.of(SECTION))
        .setHelpSectionMap(Map.of(SECTION, new HelpLayout()));
  }

  /// Returns the visible options of a command, without those that it inherits from `concord`.
  public static List<OptionSpec> ownOptions(CommandSpec command) {
    return command.options().stream()
        .filter(option -> !option.hidden() && !isGlobal(command, option))
        .toList();
  }

  private static boolean isGlobal(CommandSpec command, OptionSpec option) {
    return option.inherited() && command.root().findOption(option.longestName()) != null;
  }

  @Override
  public String render(Help help) {
    var command = help.commandSpec();
    command.usageMessage().abbreviateSynopsis(true);
    var text = new StringBuilder(help.synopsisHeading());
    text.append(help.synopsis(help.synopsisHeadingLength())).append(help.description());
    text.append(CommandExamples.section(command.qualifiedName()));
    if (command.parent() == null) {
      groups(help, text);
    } else if (!command.subcommands().isEmpty()) {
      text.append("\nCommands:\n").append(help.commandList());
    }
    var arguments = help.parameterList();
    text.append(arguments.isEmpty() ? "\nOptions:\n" : "\nArguments and options:\n")
        .append(arguments);
    text.append(help.optionListExcludingGroups(ownOptions(command)));
    if (command.options().stream().anyMatch(option -> isGlobal(command, option))) {
      text.append(
          "\nRun concord options for the common options, such as --endpoints and --user.\n");
    }
    return text.append(help.footer()).toString();
  }

  private static void groups(Help help, StringBuilder text) {
    var root = help.commandSpec();
    for (var group : CommandGroup.values()) {
      var table =
          Help.TextTable.forColumns(
              help.colorScheme(),
              new Column(NAME_COLUMNS, 2, Column.Overflow.SPAN),
              new Column(root.usageMessage().width() - NAME_COLUMNS, 0, Column.Overflow.WRAP));
      for (var name : group.commands()) {
        CommandGroup.summary(root.commandLine(), name)
            .ifPresent(summary -> table.addRowValues(name, summary));
      }
      text.append('\n').append(group.title()).append(":\n").append(table);
    }
  }
}
