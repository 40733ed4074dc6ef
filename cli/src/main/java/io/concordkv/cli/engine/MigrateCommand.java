package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.dump.EncryptedPaths;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Moves a store that no program has open to another engine.
@Command(
    name = "migrate",
    mixinStandardHelpOptions = true,
    description = "Move a closed embedded store to another engine",
    footer = {
      "",
      "An interruption leaves the store complete, in the old engine: repeat the command.",
      "A program that has the store open calls ConcordDb.migrate instead."
    })
final class MigrateCommand implements Callable<Integer> {
  @Mixin private ArchiveOption archive = new ArchiveOption();

  @Option(
      names = "--from",
      required = true,
      paramLabel = "ENGINE",
      description = "the current engine")
  private String from = "";

  @Option(names = "--to", required = true, paramLabel = "ENGINE", description = "the new engine")
  private String to = "";

  @Option(
      names = "--from-setting",
      paramLabel = "NAME=VALUE",
      description = "a setting of the current engine")
  private Map<String, String> fromSettings = new TreeMap<>();

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "a setting of the new engine (see engine show)")
  private Map<String, String> settings = new TreeMap<>();

  @Parameters(paramLabel = "DIR", description = "the directory of the store")
  private Path directory = Path.of("");

  private final CommandSession session;

  MigrateCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    if (!EncryptedPaths.isFile(directory.resolve("STORE"))) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, directory + " is not the directory of an embedded store");
    }
    var options = Options.DEFAULT.withEngine(from);
    for (var setting : fromSettings.entrySet()) {
      options = options.withSetting(setting.getKey(), setting.getValue());
    }
    long moved = move(options);
    session.out().line("moved " + moved + " key-value pairs from " + from + " to " + to);
    return ExitCode.OK.number();
  }

  private long move(Options options) {
    var bar = new ProgressBar(session.err(), "pairs");
    var copied = new AtomicLong();
    return StoreFailures.of(() -> {
      var archived = options.withBackup(archive.of(directory, BackupOptions.DEFAULT));
      try (var db = ConcordDb.open(directory, archived)) {
        db.migrate(
            to,
            settings,
            progress -> {
              copied.set(progress.copied());
              bar.show(progress.copied(), progress.pairs());
            });
      } finally {
        bar.end();
      }
      return copied.get();
    });
  }
}
