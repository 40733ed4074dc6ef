package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.dump.EncryptedPaths;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.embedded.BackupInfo;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Backs up a store that no program has open.
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    description = "Back up a closed embedded store",
    footer = {
      "",
      "A backup is a copy in a directory of its own. It is valid once it is complete; to "
          + "resume an interrupted one, repeat the command. A backup with a base needs the base "
          + "beside it.",
      "The command verifies all data that it copies. A damaged store ends it with exit "
          + "code 3.",
      "A program that has the store open calls ConcordDb.backup instead."
    })
final class BackupCommand implements Callable<Integer> {
  @Option(
      names = "--base",
      paramLabel = "BACKUP",
      description = "earlier backup in the same directory; copy only files that it lacks")
  private @Nullable Path base;

  @Mixin private ArchiveOption archive = new ArchiveOption();

  @Option(
      names = "--rate",
      paramLabel = "BYTES",
      description = "maximum bytes read per second (default: ${DEFAULT-VALUE})",
      defaultValue = "67108864")
  private long rate;

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "a setting of the engine (see engine show)")
  private Map<String, String> settings = new TreeMap<>();

  @Parameters(index = "0", paramLabel = "STORE", description = "the directory of the store")
  private Path store = Path.of("");

  @Parameters(index = "1", paramLabel = "BACKUP", description = "the new directory")
  private Path target = Path.of("");

  private final CommandSession session;

  BackupCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    if (!EncryptedPaths.isFile(store.resolve("STORE"))) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, store + " is not the directory of an embedded store");
    }
    var how = BackupOptions.DEFAULT.withRate(rate);
    var made = StoreFailures.of(() -> make(archive.of(store, how)));
    session
        .out()
        .line(
            "made %s of %,d bytes with the commits %d to %d%s"
                .formatted(
                    made.name(),
                    made.bytes(),
                    made.from() + 1,
                    made.to(),
                    made.base().map(name -> ", based on " + name).orElse("")));
    return ExitCode.OK.number();
  }

  private BackupInfo make(BackupOptions how) {
    var options = Options.DEFAULT.withEngine(Backups.engineOf(store)).withBackup(how);
    for (var setting : settings.entrySet()) {
      options = options.withSetting(setting.getKey(), setting.getValue());
    }
    var bar = new ProgressBar(session.err(), "bytes");
    try (var db = ConcordDb.open(store, options)) {
      return base == null
          ? db.backup(target, progress -> bar.show(progress.done(), progress.bytes()))
          : db.backup(target, base, progress -> bar.show(progress.done(), progress.bytes()));
    } finally {
      bar.end();
    }
  }
}
