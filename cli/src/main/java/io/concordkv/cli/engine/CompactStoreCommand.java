package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.dump.EncryptedPaths;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Reclaims disk space of a store that no program has open.
@Command(
    name = "compact",
    mixinStandardHelpOptions = true,
    description = "Reclaim disk space of a closed embedded store",
    footer = {
      "",
      "This removes overwritten and deleted data, and log records that the engine has "
          + "stored. It needs free space for the rewritten files. An interruption loses no "
          + "data: repeat the command.",
      "A program that has the store open calls ConcordDb.compact instead."
    })
final class CompactStoreCommand implements Callable<Integer> {
  @Mixin private ArchiveOption archive = new ArchiveOption();

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "a setting of the engine (see engine show)")
  private Map<String, String> settings = new TreeMap<>();

  @Parameters(paramLabel = "DIR", description = "the directory of the store")
  private Path directory = Path.of("");

  private final CommandSession session;

  CompactStoreCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    if (!EncryptedPaths.isFile(directory.resolve("STORE"))) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, directory + " is not the directory of an embedded store");
    }
    long before = bytes();
    StoreFailures.of(this::compact);
    long after = bytes();
    session.out().line("freed %,d of %,d bytes".formatted(Math.max(0, before - after), before));
    return ExitCode.OK.number();
  }

  private boolean compact() {
    var options =
        Options.DEFAULT
            .withEngine(Backups.engineOf(directory))
            .withBackup(archive.of(directory, BackupOptions.DEFAULT));
    for (var setting : settings.entrySet()) {
      options = options.withSetting(setting.getKey(), setting.getValue());
    }
    var bar = new ProgressBar(session.err(), "bytes");
    var most = new long[1];
    try (var db = ConcordDb.open(directory, options)) {
      db.compact(left -> {
        most[0] = Math.max(most[0], left);
        bar.show(most[0] - left, most[0]);
      });
      return true;
    } finally {
      bar.end();
    }
  }

  /// Returns the total size of all files of the store.
  private long bytes() {
    try (var paths = Files.walk(directory)) {
      return paths.filter(Files::isRegularFile).mapToLong(path -> path.toFile().length()).sum();
    } catch (IOException | UncheckedIOException failed) {
      throw new CommandFailure(ExitCode.IO, String.valueOf(failed.getMessage()));
    }
  }
}
