package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.dump.EncryptedPaths;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Adds prepared tables to a store that no program has open.
@Command(
    name = "ingest",
    mixinStandardHelpOptions = true,
    description = "Add prepared tables to a closed embedded store",
    footer = {
      "",
      "The command adds all tables in one atomic commit, newer than the existing data. It "
          + "needs the engine lsm.",
      "A program writes such files with PreparedTable. It adds them to a store that it "
          + "has open with ConcordDb.ingest."
    })
final class IngestCommand implements Callable<Integer> {
  @Mixin private ArchiveOption archive = new ArchiveOption();

  @Parameters(index = "0", paramLabel = "DIR", description = "the directory of the store")
  private Path directory = Path.of("");

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "FILE",
      description = "prepared tables whose keys do not overlap, in any order")
  private List<Path> files = new ArrayList<>();

  private final CommandSession session;

  IngestCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    if (!EncryptedPaths.isFile(directory.resolve("STORE"))) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, directory + " is not the directory of an embedded store");
    }
    StoreFailures.of(() -> {
      var options = Options.DEFAULT.withBackup(archive.of(directory, BackupOptions.DEFAULT));
      try (var db = ConcordDb.open(directory, options)) {
        db.ingest(files);
        return files;
      }
    });
    session.out().line("ingested " + files.size() + (files.size() == 1 ? " table" : " tables"));
    return ExitCode.OK.number();
  }
}
