package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.embedded.Backups;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Removes obsolete log segments from an archive.
@Command(
    name = "prune",
    mixinStandardHelpOptions = true,
    description = "Remove log segments from an archive that a backup makes obsolete",
    footer = {"", "Older backups can then be restored only to the state that they contain."})
final class PruneCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "ARCHIVE", description = "the directory of the archive")
  private Path archive = Path.of("");

  @Parameters(
      index = "1",
      paramLabel = "BACKUP",
      description = "the oldest backup to restore together with the archive")
  private Path backup = Path.of("");

  private final CommandSession session;

  PruneCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    int removed = StoreFailures.of(() -> Backups.prune(archive, backup));
    session.out().line("removed " + removed + " log segments");
    return ExitCode.OK.number();
  }
}
