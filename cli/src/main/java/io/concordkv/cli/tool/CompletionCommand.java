package io.concordkv.cli.tool;

import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.NullUnmarked;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Prints a script that completes commands and options in a shell.
@Command(
    name = "completion",
    description = {
      "Print a completion script for a shell: bash, zsh, fish or powershell.",
      "bash and zsh:  source <(concord completion bash)",
      "fish:          concord completion fish | source",
      "powershell:    concord completion powershell | Out-String | Invoke-Expression"
    })
public final class CompletionCommand implements Runnable {
  private static final String NAME = "concord";

  @Spec private CommandSpec spec;

  @Parameters(arity = "0..*", paramLabel = "shell")
  private List<String> arguments = List.of();

  @NullUnmarked
  public CompletionCommand() {}

  @Override
  public void run() {
    var line = spec.root().commandLine();
    var out = ((RootCommand) spec.root().userObject()).session().out();
    if (arguments.size() != 1) {
      throw new CommandFailure(ExitCode.ERROR, "missing shell: bash, zsh, fish or powershell");
    }
    var shell = arguments.getFirst();
    out.text(
        switch (shell) {
          case "bash", "zsh" -> AutoComplete.bash(NAME, line);
          case "fish" -> fish(line);
          case "powershell" -> powershell(line);
          default ->
              throw new CommandFailure(
                  ExitCode.ERROR,
                  "invalid argument \""
                      + shell
                      + "\" for \"concord completion\": use bash, zsh, fish or powershell");
        });
  }

  private static String fish(CommandLine line) {
    var script = new StringBuilder("complete -c concord -e\n");
    line.getSubcommands()
        .forEach((name, command) -> {
          script.append(candidate("__fish_use_subcommand", name, command));
          command
              .getSubcommands()
              .forEach((below, each) ->
                  script.append(candidate("__fish_seen_subcommand_from " + name, below, each)));
          options(script, command, "__fish_seen_subcommand_from " + name);
          command
              .getSubcommands()
              .forEach((below, each) ->
                  options(
                      script,
                      each,
                      "__fish_seen_subcommand_from "
                          + name
                          + "; and __fish_seen_subcommand_from "
                          + below));
        });
    return script.toString();
  }

  private static String candidate(String condition, String name, CommandLine command) {
    return "complete -c concord -f -n '%s' -a %s -d '%s'\n"
        .formatted(condition, name, summary(command.getCommandSpec().usageMessage().description()));
  }

  private static void options(StringBuilder script, CommandLine command, String condition) {
    for (var option : command.getCommandSpec().options()) {
      if (!option.inherited() && !option.hidden() && option.longestName().startsWith("--")) {
        script.append(
            "complete -c concord -n '%s' -l %s%s -d '%s'\n"
                .formatted(
                    condition,
                    option.longestName().substring(2),
                    option.arity().max() > 0 ? " -r" : "",
                    summary(option.description())));
      }
    }
  }

  /// Returns the first line of a description as text within single quotes.
  private static String summary(String[] description) {
    return description.length == 0 ? "" : description[0].replace("\\", "").replace("'", "\\'");
  }

  private static String powershell(CommandLine line) {
    var script = new StringBuilder("$concordWords = @{\n");
    words(script, "", line);
    line.getSubcommands().forEach((name, command) -> words(script, name, command));
    return script
        .append(
            """
            }
            Register-ArgumentCompleter -Native -CommandName concord -ScriptBlock {
              param($word, $ast, $position)
              $name = if ($ast.CommandElements.Count -gt 1) { "$($ast.CommandElements[1])" } else { '' }
              if (-not $concordWords.ContainsKey($name)) { $name = '' }
              $concordWords[$name] | Where-Object { $_ -like "$word*" }
            }
            """)
        .toString();
  }

  private static void words(StringBuilder script, String name, CommandLine command) {
    script.append("  '").append(name).append("' = @(");
    var words = new TreeSet<>(command.getSubcommands().keySet());
    for (var option : command.getCommandSpec().options()) {
      words.add(option.longestName());
    }
    script.append("'").append(String.join("', '", words)).append("')\n");
  }
}
