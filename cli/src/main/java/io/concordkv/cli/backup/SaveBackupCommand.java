package io.concordkv.cli.backup;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.SingleSaveCheck;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.client.ClientException;
import io.concordkv.member.copy.RemoteLink;
import io.concordkv.member.print.GoText;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.proto.v1.BackupStatusResponse;
import io.concordkv.proto.v1.ListedBackup;
import io.concordkv.proto.v1.RecordBackupRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Copies the cluster into a new backup.
@Command(
    name = "save",
    description = {
      "Back up all keyspaces with their users, leases and settings",
      "The cluster stays online. The backup never contains a partial transaction."
    })
final class SaveBackupCommand extends OfRepository {
  private static final int OBJECT_BYTES = 4 << 20;
  private static final int PARALLEL_SHARDS = 4;
  private static final Duration POLL = Duration.ofMillis(100);

  /// The journals are kept this long for a command that was killed.
  private static final Duration READER_EXPIRY = Duration.ofMinutes(5);

  @Option(
      names = "--yes",
      description =
          "confirm that older releases cannot open the cluster's data after its first backup")
  private boolean yes;

  @Option(
      names = "--skip-keyspace",
      split = ",",
      paramLabel = "NAME",
      description = "skip a keyspace, such as one without a quorum")
  private List<String> skipped = new ArrayList<>();

  @Option(
      names = "--wait",
      paramLabel = "PERIOD",
      description = "time to wait for a shard without a leader (default: 30s)")
  private String wait = "30s";

  @Option(
      names = "--adopt",
      description =
          "take over the repository of another cluster, accept lost writes, or end a fork")
  private boolean adopt;

  @Option(
      names = "--allow-stale",
      description = "also save a former primary, whose data is older than the time of the backup")
  private boolean allowStale;

  @Override
  void runOn(Repository repository) {
    var patience = BackupTimes.period("--wait", wait);
    var status = status();
    if (status.getEncryptedAtRest() && !repository.isEncrypted() && !plain) {
      throw failure(
          "the cluster encrypts its data, but the backup would not be encrypted. Give a key with --key-file, or accept that with --plain");
    }
    requireFormat(status, yes);
    boolean empty = adopt && isEmpty();
    var client = cluster();
    var left = skipped.stream().map(name -> name.strip().toLowerCase(Locale.ROOT)).toList();
    if (left.contains("default")) {
      throw badArguments(
          "the default keyspace has the users of the cluster, and cannot be skipped");
    }
    // An unknown name fails here.
    left.forEach(client.keyspaces()::describe);
    var progress = new ProgressLine(session().err());
    RepositoryDestination.Saved saved;
    try (progress) {
      saved =
          await((env, reply) -> {
            var source =
                new ClusterSource(
                        new RemoteLink(client, env.loop()),
                        "save/" + HexFormat.of().formatHex(env.entropy(8)),
                        READER_EXPIRY)
                    .allowStale(allowStale);
            var destination =
                RepositoryDestination.create(
                    new RepositoryWorker(env, env.workers(), repository),
                    OBJECT_BYTES,
                    RepositoryClaim.ofSingleBackup(
                        repository, () -> env.clock().wall().toEpochMilli(), check(), adopt, empty),
                    left);
            follow(
                env,
                new BackupUpload(
                    env,
                    source,
                    destination,
                    new CopyJob.Options(POLL, Duration.ZERO, PARALLEL_SHARDS, left),
                    false),
                patience,
                progress,
                reply);
          });
    }
    var summary = repository.summary(saved.id());
    var keyspaces = summary.keyspaces();
    long savedMillis = Math.max(summary.first().millis(), summary.savedMillis());
    result(
        "Saved backup %s in %s: %s, %s%s, in %s"
            .formatted(
                saved.id(),
                repository.location(),
                counted(keyspaces.size(), "keyspace"),
                GoText.humanBytes(saved.sizeBytes()),
                repository.isEncrypted() ? ", encrypted" : "",
                progress.elapsed()),
        "id",
        saved.id(),
        "time",
        BackupTimes.shown(savedMillis),
        "size_bytes",
        saved.sizeBytes(),
        "keyspaces",
        keyspaces);
    if (status.getManual().getLocation().equals(repository.location())
        && repository.backups().size() == 1) {
      warn(
          "the earlier backups of this cluster are no longer in "
              + repository.location()
              + ". Check that it is mounted");
    }
    if (allowStale && status.getPaused()) {
      warn("the cluster is not the primary, so the data is older than the time of the backup");
    } else if (left.isEmpty()) {
      record(repository, saved, summary.first().millis(), savedMillis);
    } else {
      warn(
          "the backup is partial. Transactions that were open in "
              + String.join(", ", left)
              + " may be incomplete in the other keyspaces");
    }
  }

  private SingleSaveCheck check() {
    return new SingleSaveCheck(
        this::schedules,
        () -> currentStatus().getManualIdsList(),
        time -> LockSupport.parkNanos(time.toNanos()));
  }

  private List<SingleSaveCheck.Schedule> schedules() {
    return currentStatus().getSchedulesList().stream()
        .map(each ->
            new SingleSaveCheck.Schedule(
                each.getWriterToken(),
                each.getLocation(),
                each.getBackupsList().stream().map(ListedBackup::getId).toList()))
        .toList();
  }

  /// For the thread of the repository.
  private BackupStatusResponse currentStatus() {
    try {
      return status();
    } catch (ClientException | CommandFailure failed) {
      throw BackupException.refused("the schedules cannot be read: " + failed.getMessage());
    }
  }

  private static void follow(
      Env env,
      BackupUpload upload,
      Duration patience,
      ProgressLine progress,
      Completion<RepositoryDestination.Saved> reply) {
    var saved = upload.saved();
    var first = upload.problem(Duration.ZERO);
    var problem =
        first != null
                && (first.code() == ErrorCode.STANDBY_REFUSED
                    || first.code() == ErrorCode.TENANT_NEEDS_CLUSTER_ROOT)
            ? first
            : upload.problem(patience);
    if (saved != null) {
      upload.stop(true, () -> reply.done(saved));
    } else if (problem != null) {
      var advice =
          problem.code().kind() == ErrorCode.Kind.UNAVAILABLE
              ? ". `concord doctor` names the cause; --skip-keyspace saves the other keyspaces"
              : "";
      upload.stop(
          true,
          () ->
              reply.failed(
                  new ConcordException(
                      problem.code(), "no backup was saved: " + problem.getMessage() + advice)));
    } else {
      progress.show(
          "saving: %d of %d shards, %s read"
              .formatted(
                  upload.copiedShards(), upload.shards(), GoText.humanBytes(upload.copiedBytes())));
      env.loop().after(POLL.dividedBy(2), () -> follow(env, upload, patience, progress, reply));
    }
  }

  private void record(
      Repository repository, RepositoryDestination.Saved saved, long fromMillis, long toMillis) {
    var backup =
        ListedBackup.newBuilder()
            .setId(saved.id())
            .setFromMillis(fromMillis)
            .setToMillis(toMillis)
            .setSizeBytes(saved.sizeBytes());
    try {
      cluster()
          .backups()
          .record(
              RecordBackupRequest.newBuilder()
                  .setLocation(repository.location())
                  .setEncrypted(repository.isEncrypted())
                  .setBackup(backup)
                  .build());
      // The record of a concurrent command can replace this one.
      LockSupport.parkNanos(POLL.toNanos());
      var recorded = status().getManualIdsList();
      if (recorded.contains(saved.id())) {
        SingleSaveCheck.noteRecorded(repository, saved.id(), recorded);
      }
    } catch (ClientException | CommandFailure failed) {
      warn(
          "the backup is complete, but the metrics of the cluster do not show it: "
              + failed.getMessage());
    } catch (BackupException failed) {
      warn(
          "the backup is complete, but the repository is not protected against writes by a clone: "
              + failed.getMessage());
    }
  }
}
