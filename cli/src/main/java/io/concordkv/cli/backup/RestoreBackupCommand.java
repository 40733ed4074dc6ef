package io.concordkv.cli.backup;

import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.BackupOrder;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.client.ClientException;
import io.concordkv.member.copy.RemoteLink;
import io.concordkv.member.print.ShownText;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.proto.v1.BackupStatusResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Restores a whole backup or one keyspace into a running cluster.
@Command(
    name = "restore",
    description = {
      "Restore a backup into a running, empty cluster; or one keyspace into any cluster",
      "--keyspace=NAME selects the keyspace. Clients see nothing until all data has arrived."
    })
final class RestoreBackupCommand extends OfRepository {
  @Option(
      names = "--backup",
      paramLabel = "ID",
      description = "the backup, or the branch of a fork (default: the one that fits the time)")
  private String backup = "";

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description =
          "the state at this time, such as 2026-05-04T12:00:00Z or -15m (default: the newest)")
  private @Nullable String time;

  @Option(
      names = "--revision",
      paramLabel = "N",
      description = "the state of the keyspace at this revision")
  private @Nullable Long revision;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "restore the keyspace under this new name, with its history")
  private @Nullable String as;

  @Option(names = "--replace", description = "replace the existing keyspace of the same name")
  private boolean replace;

  @Option(
      names = "--keep-revision",
      description =
          "keep the revision and the history. Only if no client has seen a later revision")
  private boolean keepRevision;

  @Option(
      names = "--users",
      paramLabel = "present|target|saved",
      description =
          "present (default): keep the users that now protect the keyspace, or the original of a copy; target: ignore the original; saved: take those of the backup, even if that turns authentication off")
  private RestoreRequest.Users users = RestoreRequest.Users.PRESENT;

  @Option(
      names = "--allow-gap",
      description = "accept a --time whose changes are missing, and restore an earlier state")
  private boolean allowGap;

  /// Whether `--allow-gap` has accepted a gap.
  private boolean inGap;

  @Option(
      names = "--dry-run",
      description = "only print the state that would be restored, and its users")
  private boolean dryRun;

  @Option(names = "--cancel", description = "delete the data of an interrupted restore")
  private boolean cancel;

  private boolean continues;

  @Override
  public void run() throws IOException {
    if (!cancel) {
      super.run();
      return;
    } else if (dryRun) {
      throw badArguments("--cancel and --dry-run are mutually exclusive");
    }
    var _ = status();
    var client = cluster();
    boolean found =
        OfRepository.<Boolean>await((env, reply) ->
            new ClusterDestination(env, new RemoteLink(client, env.loop()), null).cancel(reply));
    result(
        found ? "Canceled the restore, and deleted its data" : "No restore is in progress",
        "canceled",
        found);
  }

  /// Why the cluster would refuse the restore of a dry run, or empty if no reason is known.
  private String obstacle = "";

  @Override
  void runOn(Repository repository) {
    var keyspace = options().client(session()).keyspace();
    if (keyspace.isEmpty() && (as != null || replace || revision != null)) {
      throw badArguments(
          "--as, --replace and --revision are for one keyspace: name it with --keyspace");
    } else if (time != null && revision != null) {
      throw badArguments("--time and --revision are mutually exclusive");
    }
    var name = as == null ? keyspace : as.strip().toLowerCase(Locale.ROOT);
    var status = dryRun ? BackupStatusResponse.getDefaultInstance() : status();
    var plans =
        RestorePlans.of(
            status, backup, time, revision, keyspace, name, replace, keepRevision, users);
    var interrupted = plans.interrupted();
    if (interrupted != null) {
      backup = backup.isBlank() ? interrupted.backup() : backup;
      // The first command has accepted this state.
      continues = true;
      time = revision == null ? BackupTimes.shown(interrupted.millis()) : null;
    }
    session().err().println("Reading the repository " + ShownText.of(repository.location()));
    var point = point(repository, keyspace, name);
    var scope =
        keyspace.isEmpty()
            ? RestoreDestination.Scope.EMPTY_CLUSTER
            : replace ? RestoreDestination.Scope.REPLACE : RestoreDestination.Scope.NEW_KEYSPACES;
    boolean bump = !keepRevision && (replace || name.equals(keyspace));
    var access =
        access(
            reading(() -> new AccessPreview(repository, point, keyspace, scope, users)),
            scope,
            name);
    access.forEach(line -> session().err().println(ShownText.of(line)));
    var progress = new ProgressLine(session().err());
    var notes = new ArrayList<String>();
    try (progress) {
      if (!dryRun) {
        long highest = reading(() -> BackupOrder.of(repository).highestPosition());
        var plan =
            reading(() ->
                plans.plan(point, point.plan(scope, bump), keyspace, users, revision, highest));
        session()
            .err()
            .println(
                (plan.equals(plans.stored())
                        ? "Continuing the restore as of "
                        : "Restoring the state as of ")
                    + BackupTimes.shown(point.millis()));
        notes.addAll(send(repository, point, plan, progress));
        if (!keyspace.isEmpty()) {
          notes.addAll(permissions(repository, point, keyspace));
        } else if (status.getSchedulesCount() == 0) {
          notes.add(
              "Schedules are not restored: this cluster makes no backups until you run `concord backup schedule`");
        }
      }
    }
    if (dryRun) {
      session().err().println("Note: a dry run does not check the saved data or the free space");
    }
    var names = point.catalog().keyspaces().stream().map(ClusterCatalog.Keyspace::name).toList();
    result(
        "%s %s as of %s from backup %s%s"
            .formatted(
                dryRun ? "Would restore" : "Restored",
                keyspace.isEmpty() ? counted(names.size(), "keyspace") : "the keyspace " + name,
                BackupTimes.shown(point.millis()),
                point.branch(),
                (dryRun ? "" : ", in " + progress.elapsed())
                    + (inGap ? ". The state is not exact: see the warning" : "")),
        "id",
        point.backup(),
        "time",
        BackupTimes.shown(point.millis()),
        "keyspaces",
        names,
        "access",
        access,
        "notes",
        notes);
    if (!json()) {
      notes.forEach(note -> out().line(ShownText.of(note)));
    }
    if (!obstacle.isEmpty()) {
      out().flush();
      throw failure("this cluster is not ready for the restore: " + obstacle);
    }
  }

  /// A dry run needs no cluster, and it also shows the restorable state beside a cluster in use.
  private List<String> access(AccessPreview preview, RestoreDestination.Scope scope, String name) {
    if (dryRun) {
      try {
        RestoreObstacle.find(cluster(), status(), scope, name).ifPresent(why -> obstacle = why);
      } catch (ClientException | CommandFailure failed) {
        return AccessPreview.unknown(String.valueOf(failed.getMessage()));
      }
    }
    return preview.ask(cluster());
  }

  /// Returns the notes of the cluster.
  private List<String> send(
      Repository repository,
      RestorePoint point,
      RestoreDestination.Plan plan,
      ProgressLine progress) {
    var client = cluster();
    return await((env, reply) -> {
      var destination = new ClusterDestination(env, new RemoteLink(client, env.loop()), plan);
      restore(
          env,
          destination,
          repository,
          point,
          progress,
          reply.after(_ -> reply.done(destination.notes())));
    });
  }

  /// The notes about the permissions in a single keyspace, if it is sharded.
  private List<String> permissions(Repository repository, RestorePoint point, String original) {
    var restored = point.catalog().keyspaces().getFirst();
    if (!AccessPreview.isSharded(restored)) {
      return List.of();
    }
    try {
      var saved =
          ShardedPermissions.saved(RestorePoint.at(repository, point.branch(), point.millis()))
              .byRoleIn(original);
      var roles = cluster().auth().roles().getRolesList();
      var client = session().client(options().client(session()).withKeyspace(restored.name()));
      return new ShardedPermissions(restored.name(), client.auth())
          .compare(saved, roles, users == RestoreRequest.Users.SAVED);
    } catch (BackupException | ClientException failed) {
      return List.of("The keyspace may lack its saved permissions: " + failed.getMessage());
    }
  }

  private RestorePoint point(Repository repository, String keyspace, String name) {
    long millis = time == null ? RestorePoint.LATEST : BackupTimes.time(time, Instant.now());
    var whole =
        reading(() ->
            revision == null
                ? RestorePoint.at(repository, backup.strip(), millis)
                : RestorePoint.atRevision(repository, backup.strip(), keyspace, revision));
    if (backup.isBlank()) {
      var doubt = reading(() -> BackupOrder.of(repository).doubt(System.currentTimeMillis()));
      if (doubt.isPresent()) {
        throw failure(doubt.get() + ". Nothing was restored; choose a backup with --backup");
      }
    }
    var gap =
        time == null || continues
            ? Optional.<String>empty()
            : reading(() -> TimeGaps.find(repository, whole, keyspace, millis));
    if (gap.isPresent() && !allowGap) {
      throw failure(
          gap.get()
              + ". Nothing was restored; --allow-gap accepts an earlier state of some keyspaces");
    }
    var point = keyspace.isEmpty() ? whole : whole.only(keyspace, name);
    if (keyspace.isEmpty() && !point.skipped().isEmpty() && backup.isBlank()) {
      throw failure(
          "the backup %s is partial: it lacks %s. Choose it or another one with --backup"
              .formatted(point.backup(), String.join(", ", point.skipped())));
    }
    ClockDoubts.ofEnd(point.backup(), point.millis(), System.currentTimeMillis())
        .ifPresent(this::warn);
    inGap = gap.isPresent();
    if (inGap) {
      warn("some keyspaces get an earlier state: " + gap.get());
    } else if (time != null && point.millis() < millis) {
      warn(
          "the repository has no change between "
              + BackupTimes.shown(point.millis())
              + " and the requested time");
    } else if (BackupIndex.Gap.between(point.savedMillis(), point.millis()).isLong()) {
      warn("some shards lack the changes after " + BackupTimes.shown(point.savedMillis()));
    }
    if (!keyspace.isEmpty()
        && (replace || name.equals(keyspace))
        && point.catalog().keyspaces().getFirst().transactional()) {
      warn(
          keyspace
              + " may have transactions with other keyspaces. Those keep their parts of later transactions");
    }
    return point;
  }

  static void restore(
      Env env,
      RestoreDestination destination,
      Repository repository,
      RestorePoint point,
      ProgressLine progress,
      Completion<Boolean> reply) {
    var sent = new AtomicInteger();
    show(env, progress, sent, point.parts().size());
    ClusterRestore.run(
        new RepositoryWorker(env, env.workers(), repository),
        point,
        destination,
        sent::set,
        Completion.of(
            reply::done,
            error -> {
              if (error.code() == ErrorCode.BACKUP_DAMAGED) {
                // This restore can never end, and would keep another one from starting.
                var explained =
                    new ConcordException(
                        error.code(), error.getMessage() + ". Nothing was restored");
                destination.cancel(
                    Completion.of(_ -> reply.failed(explained), _ -> reply.failed(explained)));
              } else {
                reply.failed(withNextStep(error, sent.get() > 0));
              }
            }));
  }

  static ConcordException withNextStep(ConcordException error, boolean sentData) {
    if (error.code() == ErrorCode.REQUEST_TOO_LARGE) {
      return new ConcordException(
          error.code(),
          error.getMessage()
              + ". Raise --max-request-bytes of the members to this size, and repeat the command");
    }
    // The first call of a killed command may arrive late, and displace its successor.
    boolean begun = sentData || error.code() == ErrorCode.COPY_OUTDATED;
    return !begun || error.code() == ErrorCode.RESTORE_REFUSED
        ? error
        : new ConcordException(
            error.code(),
            error.getMessage()
                + ". Repeat the command to continue, or run `concord backup restore --cancel`");
  }

  private static void show(Env env, ProgressLine progress, AtomicInteger sent, int all) {
    if (sent.get() < all) {
      progress.show("restoring", sent.get(), all);
    } else {
      progress.show("restoring: the cluster loads the data");
    }
    env.loop().after(Duration.ofMillis(250), () -> show(env, progress, sent, all));
  }
}
