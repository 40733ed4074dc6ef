package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.cli.rows.TypedTimes;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.Restored;
import io.concordkv.embedded.Until;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Restores a store from a backup.
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    description = "Restore an embedded store from a backup and the archive of its log",
    footer = {
      "",
      "The store appears when it is complete. An interrupted restore leaves STORE.new, "
          + "which the next one removes. The result is a separate store, which needs an archive "
          + "directory of its own."
    })
final class RestoreCommand implements Callable<Integer> {
  @Option(
      names = "--archive",
      paramLabel = "DIR",
      description = "archive of the log; replay the commits after the backup")
  private @Nullable Path archive;

  @Option(names = "--until-commit", paramLabel = "N", description = "last commit to restore")
  private @Nullable Long commit;

  @Option(
      names = "--until-time",
      paramLabel = "TIME",
      description =
          "restore up to this time, as 2026-05-04T12:00:00Z or with an offset like +02:00")
  private @Nullable String time;

  @Parameters(index = "0", paramLabel = "BACKUP", description = "the directory of the backup")
  private Path backup = Path.of("");

  @Parameters(index = "1", paramLabel = "STORE", description = "the new directory")
  private Path target = Path.of("");

  private final CommandSession session;

  RestoreCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    var until = until();
    var restored = StoreFailures.of(() -> restore(until));
    session
        .out()
        .line(
            "restored %s up to commit %d, with the engine %s: the state as of %s"
                .formatted(target, restored.commit(), restored.engine(), restored.time()));
    if (until instanceof Until.Time(var wanted) && restored.atEnd()) {
      session
          .out()
          .line("reached the end: the archive has no later commit up to %s".formatted(wanted));
    }
    return ExitCode.OK.number();
  }

  private Restored restore(Until until) {
    var bar = new ProgressBar(session.err(), "bytes");
    try {
      return Backups.restore(
          backup, target, archive, until, progress -> bar.show(progress.done(), progress.bytes()));
    } finally {
      bar.end();
    }
  }

  private Until until() {
    if (commit != null && time != null) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "use --until-commit or --until-time, not both");
    }
    if (commit != null) {
      return Until.commit(commit);
    }
    if (time == null) {
      return Until.NEWEST;
    }
    var advice = "write it as 2026-05-04T12:00:00Z or with an offset";
    try {
      var millis = TypedTimes.parse(time, Instant.now().atZone(ZoneId.systemDefault()));
      if (millis != null) {
        return Until.time(Instant.ofEpochMilli(millis));
      }
    } catch (IllegalArgumentException wrong) {
      advice = wrong.getMessage();
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS, "'" + time + "' is not a valid time: " + advice);
  }
}
