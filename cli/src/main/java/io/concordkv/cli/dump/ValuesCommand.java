package io.concordkv.cli.dump;

import io.concordkv.base.CorruptionError;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.storage.engine.lsm.table.ValueFile;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "values",
    mixinStandardHelpOptions = true,
    description = {
      "Print a value file of the engine.",
      "The output has the position and compression of each value. The command verifies "
          + "all checksums. The keys of the values are in the tables: dump sst."
    })
final class ValuesCommand extends DumpCommand.Part {
  @Parameters(paramLabel = "FILE", description = "a value file")
  private Path path = Path.of("");

  ValuesCommand(CommandSession session) {
    super(session);
  }

  /// Adds the statistics that a table has about a value file.
  static OutputRow use(OutputRow row, ValueFileUsage use) {
    return row.kind("values")
        .number("file", use.file())
        .number("fileBytes", use.fileBytes())
        .number("usedBytes", use.bytes());
  }

  @Override
  void run(ResultOutput out) {
    if (!Files.isRegularFile(path)) {
      throw new CommandFailure(ExitCode.IO, "there is no file " + path);
    }
    var absolute = path.toAbsolutePath().normalize();
    var directory = absolute.getParent();
    var above = directory == null ? null : directory.getParent();
    var name = EncryptedPaths.name(absolute);
    long id = ValueFileFormat.id(name);
    if (id < 0 || directory == null || above == null) {
      throw notOne(path, "a value file: these are named <id in 16 hex digits>.values");
    }
    var files = OfflineEnv.reading(above);
    var file = ValueFile.alone(files, directory.getFileName().toString(), name);
    try {
      var references = file.references();
      out.line(
          rows()
              .get()
              .kind("valueFile")
              .text("file", path.toString())
              .number("id", id)
              .number("bytes", file.bytes())
              .number("values", references.size())
              .toString());
      CorruptionError first = null;
      for (var reference : references) {
        try {
          var stored = file.stored(reference);
          out.line(
              rows()
                  .get()
                  .kind("value")
                  .number("offset", stored.offset())
                  .number("length", stored.length())
                  .number("rawLength", stored.rawLength())
                  .text("compression", stored.compression().name().toLowerCase(Locale.ROOT))
                  .toString());
        } catch (CorruptionError damaged) {
          first = first == null ? damaged : first;
        }
      }
      if (first != null) {
        throw first;
      }
    } finally {
      file.close();
    }
  }
}
