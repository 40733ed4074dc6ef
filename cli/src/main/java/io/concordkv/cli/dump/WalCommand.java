package io.concordkv.cli.dump;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.storage.wal.WalSnapshot;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "wal",
    mixinStandardHelpOptions = true,
    description = {
      "Print the records of the log in order.",
      "These are hard states, starts, and entries with their requests and revisions (0: "
          + "none; null: unknown)."
    })
final class WalCommand extends DumpCommand.Part {
  /// Attempts if the node truncates its log between the two passes.
  private static final int TRIES = 5;

  @Parameters(
      paramLabel = "DIR|FILE",
      description = "a data directory, a wal directory or one segment")
  private Path path = Path.of("");

  @Option(names = "--committed", description = "committed entries only")
  private boolean committedOnly;

  WalCommand(CommandSession session) {
    super(session);
  }

  @Override
  void run(ResultOutput out) {
    var where = LogPlace.of(path.toAbsolutePath().normalize());
    for (int tried = 1; ; tried++) {
      try (var state = state(where);
          var picture = where.picture()) {
        var survey = new LogSurvey();
        picture.read(survey);
        try (var revisions = new LoggedRevisions(where.data(), state, survey)) {
          if (!revisions.fits() && where.segment() == null && tried < TRIES) {
            continue;
          }
          if (revisions.needsAligner()) {
            var aligner = revisions.aligner();
            picture.read(survey.walk(aligner));
            aligner.align();
          }
          picture.read(survey.walk(new LogPrinter(out, rows(), revisions, committedOnly)));
        }
        out.flush();
        judge(picture);
        return;
      }
    }
  }

  private @Nullable StoredState state(LogPlace where) {
    try {
      return where.hasState() ? StoredState.open(where.data()) : null;
    } catch (CorruptionError | FileException unreadable) {
      note(
          "the state beside the log cannot be read, so revisions may be unknown: "
              + unreadable.getMessage());
      return null;
    }
  }

  private void judge(WalSnapshot picture) {
    var damage = picture.damage();
    if (damage != null) {
      throw damage;
    }
    var at = picture.file() + " at offset " + picture.offset();
    switch (picture.tail()) {
      case CLEAN -> {}
      case TORN ->
          note(
              "the group of records after "
                  + at
                  + " is incomplete: the node is writing it, or stopped while writing it. It was"
                  + " never acknowledged");
      case LOST ->
          throw new CorruptionError(
              picture.file(),
              picture.offset(),
              "acknowledged records after it cannot be read, or the file \"acked\" is missing");
    }
  }
}
