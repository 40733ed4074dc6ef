package io.concordkv.cli.tool;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.ProgramVersion;
import io.concordkv.edge.wire.ProgramBuild;
import picocli.CommandLine.Command;

/// Prints the versions in the form that scripts for etcdctl expect, and then that of this program.
@Command(name = "version", description = "Print the version of the API and of this program")
public final class VersionCommand extends ClientCommand {
  @Override
  public void run() {
    out().line("etcdctl version: " + ProgramVersion.API);
    out()
        .line(
            "API version: " + ProgramVersion.API.substring(0, ProgramVersion.API.lastIndexOf('.')));
    out().line("concord version: " + ProgramVersion.own());
    out().line("Git commit: " + ProgramBuild.COMMIT);
  }
}
