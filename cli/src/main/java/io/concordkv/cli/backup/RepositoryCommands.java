package io.concordkv.cli.backup;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.BackupOrder;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.NewestBackup;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.wrapper.SteadyClock;
import io.concordkv.cli.lock.SignalledEnd;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.backup.TrialRestore;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.ShownText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The commands that need a repository, but no cluster.
final class RepositoryCommands {
  private RepositoryCommands() {}

  /// A command that goes on after a damaged backup, and reports all damage at its end.
  abstract static class OfEach extends OfRepository {
    void forEach(List<String> ids, Consumer<String> action, Runnable end) {
      var damages = new ArrayList<String>();
      for (var id : ids) {
        try {
          action.accept(id);
        } catch (BackupException failed) {
          if (failed.kind() != BackupException.Kind.DAMAGED) {
            throw failed;
          }
          damages.add(ShownText.of(failed.reason()));
        }
        out().flush();
      }
      end.run();
      out().flush();
      if (!damages.isEmpty()) {
        throw new CommandFailure(ExitCode.INVALID_INPUT, String.join("\n", damages));
      }
    }
  }

  @Command(
      name = "list",
      description = "List the backups of a repository, with their restorable times")
  static final class ListAll extends OfEach {
    /// The count at the start, and that at the end if it differs. Older indexes lack the latter.
    private static String keyspaceCounts(Repository.Summary backup) {
      int first = backup.keyspaces().size();
      int last = backup.last().evidence().keyspaces().size();
      return last == 0 || last == first ? Integer.toString(first) : first + ", then " + last;
    }

    @Override
    void runOn(Repository repository) {
      var table =
          new TextTable("id", "restorable from", "saved up to", "keyspaces", "size", "missing");
      var objects = new ArrayList<String>();
      var between = repository.gaps();
      BackupForks.of(repository).problem().ifPresent(this::warn);
      NewestBackup.problem(repository, RestorePoint.LATEST).ifPresent(this::warn);
      var order = BackupOrder.of(repository);
      order.doubt(System.currentTimeMillis()).ifPresent(this::warn);
      forEach(
          order.ids(),
          id -> {
            var each = repository.summary(id);
            ClockDoubts.ofEnd(id, each.endMillis(), System.currentTimeMillis())
                .ifPresent(this::warn);
            var from = BackupTimes.shown(each.first().millis());
            var to = BackupTimes.shown(Math.max(each.first().millis(), each.savedMillis()));
            var gaps =
                Stream.concat(
                        each.last().gaps().stream(),
                        between.stream().filter(gap -> gap.fromMillis() == each.savedMillis()))
                    .map(gap ->
                        BackupTimes.shown(gap.fromMillis())
                            + "/"
                            + BackupTimes.shown(gap.toMillis()))
                    .toList();
            var missing =
                Stream.concat(each.first().skipped().stream(), gaps.stream())
                    .collect(Collectors.joining(" "));
            table.row(
                id,
                from,
                to,
                keyspaceCounts(each),
                GoText.humanBytes(each.last().totalBytes()),
                ShownText.of(missing));
            if (json()) {
              objects.add(
                  object(
                      "id",
                      id,
                      "from",
                      from,
                      "to",
                      to,
                      "size_bytes",
                      each.last().totalBytes(),
                      "keyspaces",
                      each.keyspaces(),
                      "skipped",
                      each.first().skipped(),
                      "gaps",
                      gaps));
            }
          },
          () -> {
            if (json()) {
              out().line("[" + String.join(",", objects) + "]");
            } else {
              table.print(out());
            }
          });
    }
  }

  @Command(
      name = "verify",
      description = "Read all backups of a repository, and check that they are complete and intact")
  static final class Verify extends OfEach {
    @Option(
        names = "--backup",
        paramLabel = "ID",
        description = "only this backup, or this branch of a fork")
    private String backup = "";

    @Option(
        names = "--replay",
        description =
            "also restore the latest state into a temporary node under TMPDIR, and compare it with the source's hashes")
    private boolean replay;

    @Override
    void runOn(Repository repository) throws IOException {
      var newest =
          backup.isBlank()
              ? NewestBackup.problem(repository, RestorePoint.LATEST)
              : Optional.<String>empty();
      if (newest.isPresent() && repository.backups().isEmpty()) {
        throw failure(newest.get());
      }
      var ids = repository.select(backup.strip());
      var forks = reading(() -> BackupForks.of(repository));
      forEach(
          ids.stream().flatMap(id -> forks.branches(id).stream()).toList(),
          id -> {
            var verifier = reading(() -> new ChainVerifier(repository, id));
            try (var progress = new ProgressLine(session().err())) {
              for (int done = 1; verifier.step(); done++) {
                progress.show("verifying " + id, done, verifier.objects());
              }
            }
            result(
                "Backup %s is intact: %s".formatted(id, counted(verifier.objects(), "object")),
                "id",
                id,
                "objects",
                verifier.objects());
            ClockDoubts.ofEnd(id, verifier.endMillis(), System.currentTimeMillis())
                .ifPresent(this::warn);
            for (var period : verifier.misdated()) {
              warn(
                  "the times of the backup %s from %s to %s are unreliable: a clock was wrong"
                      .formatted(
                          id,
                          BackupTimes.shown(period.fromMillis()),
                          BackupTimes.shown(period.toMillis())));
            }
            var skipped = repository.first(id).skipped();
            if (!skipped.isEmpty()) {
              warn("the backup " + id + " is partial: it lacks " + String.join(", ", skipped));
            }
          },
          () -> {});
      for (var gap : repository.gaps()) {
        var period =
            BackupTimes.shown(gap.fromMillis()) + " to " + BackupTimes.shown(gap.toMillis());
        if (gap.isLong()) {
          warn("changes from " + period + " are missing");
        } else {
          session().err().println("Note: --time cannot select the moment from " + period);
        }
      }
      BackupOrder.of(repository).doubt(System.currentTimeMillis()).ifPresent(this::warn);
      forks.history().ifPresent(text -> session().err().println("Note: " + ShownText.of(text)));
      if (newest.isPresent()) {
        throw failure(newest.get());
      } else if (replay) {
        replay(repository);
        out().flush();
      }
      var fork = forks.problem();
      if (fork.isPresent()) {
        throw failure(fork.get());
      }
    }

    private void replay(Repository repository) throws IOException {
      var point = RestorePoint.at(repository, backup.strip(), RestorePoint.LATEST);
      var directory =
          Files.createTempDirectory(
              Path.of(
                  session()
                      .environment()
                      .getOrDefault("TMPDIR", System.getProperty("java.io.tmpdir"))),
              "concord-verify");
      RestoreProof proof;
      try (var _ = SignalledEnd.begin();
          var progress = new ProgressLine(session().err())) {
        proof =
            new TrialRestore(
                    directory,
                    env -> new RepositoryWorker(env, env.workers(), repository),
                    repository.isEncrypted(),
                    sent -> progress.show("restoring", sent, point.parts().size()))
                .run(point);
      } catch (ConcordException failed) {
        throw failure(failed);
      }
      result(
          "Backup %s was restored into a temporary node: %s, %d keys. %d of %d shards have the hashes of the source"
              .formatted(
                  point.backup(),
                  counted(point.catalog().keyspaces().size(), "keyspace"),
                  proof.keys(),
                  proof.comparedShards(),
                  proof.shards()),
          "id",
          point.backup(),
          "keys",
          proof.keys(),
          "shards",
          proof.shards(),
          "compared_shards",
          proof.comparedShards());
      var cause = "an older release has saved them, or their hashes are not uploaded yet";
      if (proof.comparedShards() == 0) {
        out().flush();
        throw failure("the proof has not passed, because no shard has a hash to compare: " + cause);
      } else if (proof.comparedShards() < proof.shards()) {
        warn("the other shards have no hash to compare: " + cause);
      }
    }
  }

  @Command(
      name = "prune",
      description = {
        "Delete the backups that the retention period no longer needs",
        "The newest backup always stays."
      })
  static final class Prune extends OfRepository {
    @Option(
        names = "--keep",
        required = true,
        paramLabel = "PERIOD",
        description = "the retention period, such as 7d")
    private String keep = "";

    @Option(names = "--dry-run", description = "only print the backups that would be deleted")
    private boolean dryRun;

    @Option(
        names = "--trust-clock",
        description =
            "count --keep back from this machine's time, even if the next backup is long overdue")
    private boolean trustClock;

    /// The repository is the only evidence that the time on this machine has really passed.
    private BackupPruner choose(Repository repository, Duration period) {
      long now = System.currentTimeMillis();
      var order = BackupOrder.of(repository);
      order.doubt(now).ifPresent(text -> warn(text + ". Save a new backup before you prune"));
      var byClock = new BackupPruner(repository, period, now);
      long saved = trustClock || byClock.expired().isEmpty() ? now : order.endMillis();
      if (now - saved <= SteadyClock.MAX_LAG_MILLIS) {
        return byClock;
      }
      var bySaved = new BackupPruner(repository, period, saved);
      int more = byClock.expired().size() - bySaved.expired().size();
      if (more <= 0) {
        return byClock;
      } else if (now - saved
          <= Math.max(Duration.ofDays(1).toMillis(), 2 * order.usualIntervalMillis())) {
        session()
            .err()
            .printf(
                "Note: the expiry of %s depends on this machine's time, %s. The newest saved state is from %s%n",
                counted(more, "backup"), BackupTimes.shown(now), BackupTimes.shown(saved));
        return byClock;
      }
      warn(
          "--keep counts back from the newest saved state, %s, since the clock of this machine may be ahead. If it is %s now, --trust-clock deletes %s more"
              .formatted(
                  BackupTimes.shown(saved), BackupTimes.shown(now), counted(more, "backup")));
      return bySaved;
    }

    @Override
    void runOn(Repository repository) {
      var pruner = choose(repository, BackupTimes.period("--keep", keep));
      try (var progress = new ProgressLine(session().err())) {
        for (int done = 1; !dryRun && pruner.step(); done++) {
          progress.show("pruning: " + counted(done, "object"));
        }
      }
      BackupForks.of(repository).problem().ifPresent(this::warn);
      var ids = pruner.expired();
      result(
          (dryRun ? "Would delete " : "Deleted ")
              + counted(ids.size(), "backup")
              + (ids.isEmpty() ? "" : ": " + String.join(", ", ids)),
          "ids",
          ids);
    }
  }
}
