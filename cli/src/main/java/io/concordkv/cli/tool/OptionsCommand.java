package io.concordkv.cli.tool;

import io.concordkv.cli.command.RootCommand;
import org.jspecify.annotations.NullUnmarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Prints the options that every command accepts.
@Command(name = "options", description = "Print the options that every command accepts")
public final class OptionsCommand implements Runnable {
  @Spec private CommandSpec spec;

  @NullUnmarked
  public OptionsCommand() {}

  @Override
  public void run() {
    var out = ((RootCommand) spec.root().userObject()).session().out();
    out.line("The following options can be passed to any command:").line("");
    out.text(spec.root().commandLine().getHelp().optionList());
  }
}
