package io.concordkv.cli.dump;

import io.concordkv.base.Bytes;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.node.shard.StoredPair;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "snapshot",
    mixinStandardHelpOptions = true,
    description = {
      "Print the state of a shard.",
      "It consists of keys at all revisions, history, leases, members, and the last "
          + "applied log entry. Later changes are in the log."
    })
final class DumpSnapshotCommand extends DumpCommand.Part {
  @Parameters(paramLabel = "DIR|FILE", description = "a data directory, or a chunk of a snapshot")
  private Path path = Path.of("");

  DumpSnapshotCommand(CommandSession session) {
    super(session);
  }

  @Override
  void run(ResultOutput out) {
    var printer = new PairRows(out, rows());
    if (Files.isRegularFile(path)) {
      StoredPair.readChunk(content(path), printer::print);
      return;
    }
    if (!Files.exists(path)) {
      throw new CommandFailure(ExitCode.IO, "there is no " + path);
    }
    if (!EncryptedPaths.isFile(path.resolve("state").resolve("CURRENT"))) {
      throw notOne(path, "a data directory: it has no state/CURRENT");
    }
    try (var state = StoredState.open(path)) {
      state.pairs(printer::print);
      if (state.applied() == 0) {
        note("nothing was written to the state yet; all data is in the log: use dump wal");
      }
    }
  }

  private static Bytes content(Path file) {
    try {
      return Bytes.wrap(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }
}
