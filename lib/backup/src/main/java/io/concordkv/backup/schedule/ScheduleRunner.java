package io.concordkv.backup.schedule;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.ChainInventory;
import io.concordkv.backup.repository.GapCause;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Clock;
import io.concordkv.base.retry.Backoff;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs one schedule on the leader. On the loop.
///
/// The current backup gets the changes until the next one is complete, and for a moment longer. So
/// no time lies between two backups. The two use different readers of the journals.
public final class ScheduleRunner {
  /// A longer chain of indexes causes an early full backup. This bounds the memory for its names.
  private static final int MAX_INDEXES = 10_000;

  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final long RENEW_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long REPEAT_DAMAGED_MILLIS = Duration.ofMinutes(10).toMillis();
  private static final Backoff RESTARTS =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(10));
  private static final long PROBE_NANOS = Duration.ofSeconds(2).toNanos();
  private static final int PARALLEL_SHARDS = 2;

  /// The times of a backup never go back. After a larger step, a new backup ends the gap.
  private static final long MAX_STEP_BACK_MILLIS = Duration.ofMinutes(1).toMillis();

  /// Memory that a schedule leaves for the reads of the journals and for clients.
  private static final long SPARE_BYTES = 2 << 20;

  private final RepositoryWorker worker;
  private final Function<String, JournalSource> readers;
  private final long cluster;
  private final int objectBytes;
  private final TargetUpkeep upkeep;
  private final ScheduledProofs proofs;
  private final ForkWatch forks;

  /// A reader would miss the end of the current backup.
  private final LastingFault doubt;

  /// Only the worker uses it.
  private @Nullable ChainInventory inventory;

  /// The right to write to the repository. An adoption replaces it.
  private RepositoryClaim claim;

  /// Keeps the lease of that claim.
  private LeaseRenewal renewal;

  /// Whether the continuation of the last backup has been tried.
  private boolean resumed;

  /// The identity of this cluster at the last sweep.
  private SourceIdentity source = SourceIdentity.UNKNOWN;

  /// The time of the request that has adopted the repository, or 0.
  private long adoptedMillis;

  /// An error that holds until this runner has seen a backup in the target.
  private String standingError;

  /// Gets the cause of each new period that cannot be restored.
  private final Consumer<GapCause> onGap;

  /// The memory reserved for the uploads, or 0.
  private long reservedBytes;

  /// The schedule at the last sweep.
  private BackupSchedule schedule;

  /// The upload of the backup before `current`, until it has caught up; otherwise null.
  private @Nullable BackupUpload previous;

  /// The upload of the newest complete backup, or null.
  private @Nullable BackupUpload current;

  /// The backup that is not complete yet, or null.
  private @Nullable Running next;

  /// Whether an upload is releasing its journals. No backup starts meanwhile.
  private boolean releasing;

  /// The number of new backups in a row that were damaged, and the earliest start of the next.
  private int damagedBackups;

  /// The earliest start of the next backup, after a damaged one.
  private long restartNanos;

  /// Whether a check of the target is running.
  private boolean probing;

  /// The time of the next check of the target while no upload runs.
  private long probeNanos;

  /// The time at which the newest backup became complete.
  private long completedNanos;

  /// The last time at which the retention of the journals was renewed.
  private long renewedNanos;

  // See TargetState.
  private String currentId;

  /// The start of the newest complete backup.
  private long startedMillis;

  /// The time of the last request that this backup has fulfilled.
  private long requestedMillis;

  /// The time up to which that backup has all writes, or 0.
  private long savedMillis;

  /// The id of the repository, or 0 until it is known.
  private long repositoryId;

  /// The history of the default keyspace in the newest backup. Another one makes a backup due.
  private long history;

  private record Running(
      BackupUpload upload, long startedMillis, long requestedMillis, long history) {}

  /// The member that runs a schedule.
  ///
  /// @param uptime the time since its start
  /// @param retentionMillis supplies a time that has certainly passed, or 0 while pruning must wait
  /// @param onGap gets the cause of each new period that cannot be restored
  /// @param onPruned gets the id of each deleted backup
  public record Host(
      Duration uptime,
      LongSupplier retentionMillis,
      Consumer<GapCause> onGap,
      Consumer<String> onPruned) {}

  /// @param readers the source for the name of a reader
  /// @param state the last replicated one
  public ScheduleRunner(
      RepositoryWorker worker,
      Function<String, JournalSource> readers,
      long cluster,
      BackupSchedule schedule,
      TargetState state,
      Host host) {
    onGap = host.onGap();
    this.worker = worker;
    this.readers = readers;
    this.cluster = cluster;
    this.schedule = schedule;
    var budget = worker.env().memory();
    objectBytes =
        worker.env().fault("backup.small-objects")
            ? 500
            : Math.clamp(budget.totalBytes() / 256, Repository.LEAST_OBJECT_BYTES, 4 << 20);
    // The results of another place say nothing about this one.
    boolean samePlace = state.location().equals(worker.repository().location());
    var known = samePlace ? state : TargetState.NONE;
    upkeep = new TargetUpkeep(worker, known, host.retentionMillis(), host.onPruned());
    proofs = new ScheduledProofs(worker, known.evidence().proof());
    forks = new ForkWatch(worker, known.error());
    doubt = new LastingFault(clock());
    currentId = known.current();
    renewal =
        new LeaseRenewal(
            worker, state.count(), samePlace, false, host.uptime(), this::leaveCurrent);
    startedMillis = known.startedMillis();
    requestedMillis = known.requestedMillis();
    savedMillis = known.savedMillis();
    standingError = known.error();
    repositoryId = known.evidence().repository();
    history = known.evidence().history();
    claim =
        startedMillis == 0
            ? RepositoryClaim.ofNewSchedule(
                worker.repository(), this::nowMillis, renewal.lease, false)
            : RepositoryClaim.ofResumedSchedule(
                worker.repository(), this::nowMillis, renewal.lease, repositoryId);
    renewedNanos = clock().nanos();
    probeNanos = renewedNanos;
    restartNanos = renewedNanos;
  }

  /// Returns the refusal, or null. It uses no account, since responses wait for the holders of
  /// those.
  private @Nullable ConcordException reserve() {
    var budget = worker.env().memory();
    // Two open objects, the compressed and encrypted forms of one, and the items on their way.
    long bytes = 8L * objectBytes + (PARALLEL_SHARDS << 20);
    if (!budget.tryReserve(MemoryUse.ANSWERS, bytes + SPARE_BYTES)) {
      return budget.refusal(MemoryUse.ANSWERS, bytes + SPARE_BYTES);
    }
    budget.release(MemoryUse.ANSWERS, SPARE_BYTES);
    reservedBytes = bytes;
    return null;
  }

  private void resume() {
    if (schedule.continuous() && !currentId.isEmpty()) {
      current =
          upload(
              renewal.count(), RepositoryDestination.resume(worker, objectBytes, claim, currentId));
    }
  }

  private BackupUpload upload(long number, RepositoryDestination destination) {
    var poll =
        Duration.ofMillis(
            schedule.continuous() ? Math.clamp(schedule.uploadMillis() / 2, 50, 1000) : 500);
    var options =
        new CopyJob.Options(
            poll, Duration.ofMillis(schedule.uploadMillis()), PARALLEL_SHARDS, List.of());
    destination.observeGaps(onGap);
    var reader = readers.apply("schedule/" + schedule.name() + "/" + number % 2);
    return new BackupUpload(worker.env(), reader, destination, options, schedule.continuous());
  }

  /// Does the due work, and returns the present state. Call it several times a second.
  ///
  /// @param wanted the present rules
  /// @param replicated the last state that the cluster has stored. A new count is urgent
  public TargetState sweep(
      BackupSchedule wanted,
      SourceIdentity identity,
      RestoreProof.@Nullable Prover prover,
      TargetState replicated) {
    upkeep.readClock();
    source = identity;
    resumed &= wanted.uploadMillis() == schedule.uploadMillis();
    if (wanted.requestedMillis() != schedule.requestedMillis()) {
      restartNanos = clock().nanos();
    }
    schedule = wanted;
    if (wanted.adopts()
        && wanted.requestedMillis() != requestedMillis
        && wanted.requestedMillis() != adoptedMillis) {
      adoptedMillis = wanted.requestedMillis();
      stopUploads(false);
      resumed = false;
      renewal.stop(false);
      renewal =
          new LeaseRenewal(worker, renewal.count(), true, true, Duration.ZERO, this::leaveCurrent);
      claim =
          RepositoryClaim.ofNewSchedule(worker.repository(), this::nowMillis, renewal.lease, true);
    }
    if (reservedBytes == 0) {
      var refusal = reserve();
      if (refusal != null) {
        return state().failing(String.valueOf(refusal.getMessage()));
      }
    }
    renewal.sweep(replicated.count(), wanted, identity.ids().founding(), currentId, ownership());
    if (!renewal.isSettled()) {
      return state();
    } else if (!resumed) {
      resumed = true;
      stopUploads(!wanted.continuous());
      resume();
    }
    followCurrent();
    completeNext();
    endPrevious();
    boolean mayStart = !releasing && clock().nanos() - restartNanos >= 0;
    if (next == null && previous == null && mayStart && isDue()) {
      next =
          new Running(
              upload(
                  renewal.count() + 1,
                  RepositoryDestination.create(worker, objectBytes, claim, List.of())),
              nowMillis(),
              schedule.requestedMillis(),
              source.ids().defaultHistory());
    }
    if (!currentId.isEmpty()) {
      forks.sweep(currentId);
      probe();
      if (prover != null && (current == null || current.isHashed())) {
        proofs.sweep(schedule.proveMillis(), currentId, writtenMillis(), prover);
      }
    }
    if (startedMillis != 0) {
      upkeep.sweep(Duration.ofMillis(schedule.keepMillis()), ownership(), proofs.allowsPruning());
    }
    return state();
  }

  /// A time that the current backup has reached for a reader who finds all confirmed uploads.
  private long writtenMillis() {
    var saved = current == null ? null : current.saved();
    return current == null || saved == null ? 0 : Math.min(current.savedMillis(), saved.millis());
  }

  /// A task for the worker that fails unless the target has this cluster's repository.
  private Runnable ownership() {
    var held = claim;
    var identity = source;
    return () -> held.check(cluster, identity);
  }

  /// Without uploads, nothing else looks at the target between two backups.
  private void probe() {
    if (current != null || probing || clock().nanos() - probeNanos < 0) {
      return;
    }
    probing = true;
    probeNanos = clock().nanos() + PROBE_NANOS;
    var id = currentId;
    var ownership = ownership();
    worker.run(
        () -> {
          ownership.run();
          worker.repository().requireBackup(id);
          if (inventory == null || !inventory.id().equals(id)) {
            inventory = ChainInventory.of(worker.repository(), id);
          }
          inventory.look();
          return inventory.doubt();
        },
        Completion.of(
            reason -> {
              probing = false;
              standingError = id.equals(currentId) ? reason : "";
              doubt.observe(!standingError.isEmpty());
            },
            error -> {
              probing = false;
              standingError = String.valueOf(error.getMessage());
              if (error.code() == ErrorCode.BACKUP_DAMAGED && id.equals(currentId)) {
                abandonCurrent(error);
              }
            }));
  }

  /// Another copy of the cluster may have continued the current backup.
  private void leaveCurrent() {
    stopUploads(false);
    currentId = "";
    savedMillis = 0;
  }

  /// The schedule fails until the next backup is complete.
  private void abandonCurrent(ConcordException why) {
    currentId = "";
    savedMillis = 0;
    standingError = why.getMessage() + ". A new full backup follows";
    if (current != null) {
      release(current);
      current = null;
    }
  }

  private void followCurrent() {
    var upload = current;
    if (upload == null) {
      return;
    }
    var saved = upload.state();
    var problem = upload.problem(PATIENCE);
    boolean doubted = upload.isDoubted();
    doubt.observe(doubted);
    savedMillis = upload.savedMillis() == 0 || doubted ? savedMillis : upload.savedMillis();
    if (saved != null && !doubted) {
      upkeep.note(saved);
      standingError = "";
      repositoryId = saved.repository();
    }
    if (problem != null && problem.code() == ErrorCode.BACKUP_DAMAGED) {
      abandonCurrent(problem);
    } else if (clock().nanos() - renewedNanos > RENEW_NANOS) {
      renewedNanos = clock().nanos();
      upload.keepJournals();
    }
  }

  private void completeNext() {
    var running = next;
    var saved = running == null ? null : running.upload.state();
    var problem = running == null ? null : running.upload.problem(PATIENCE);
    if (running != null && problem != null && problem.code() == ErrorCode.BACKUP_DAMAGED) {
      standingError = problem.getMessage() + ". A new full backup follows";
      next = null;
      restartNanos = clock().nanos() + RESTARTS.pause(damagedBackups++).toNanos();
      release(running.upload);
      return;
    } else if (running == null || saved == null) {
      return;
    }
    next = null;
    damagedBackups = 0;
    doubt.observe(false);
    renewal.countBackup();
    currentId = saved.saved().id();
    repositoryId = saved.repository();
    history = running.history;
    standingError = "";
    startedMillis = running.startedMillis;
    requestedMillis = running.requestedMillis;
    savedMillis = Math.max(startedMillis, running.upload.savedMillis());
    completedNanos = clock().nanos();
    upkeep.note(saved);
    upkeep.verify(currentId);
    if (adoptedMillis != 0 && requestedMillis == adoptedMillis) {
      // The refusal of the last pruning no longer applies.
      upkeep.clearError();
    }
    if (schedule.continuous()) {
      previous = current;
      current = running.upload;
    } else {
      release(running.upload);
    }
  }

  private void endPrevious() {
    var patience = PATIENCE.plusMillis(2 * schedule.uploadMillis());
    if (previous != null && !previous.isCatchingUp(completedNanos, patience)) {
      Optional.ofNullable(previous.state()).ifPresent(upkeep::note);
      release(previous);
      previous = null;
    }
  }

  /// The next backup takes the name of this reader, so it waits for the release.
  private void release(BackupUpload upload) {
    releasing = true;
    upload.stop(true, () -> releasing = false);
  }

  private boolean isDue() {
    var saved = current == null ? null : current.saved();
    // A start far in the future comes from a wrong clock.
    long age = Math.abs(nowMillis() - startedMillis);
    return currentId.isEmpty()
        || requestedMillis != schedule.requestedMillis()
        || age >= schedule.everyMillis()
        || highestMillis() - nowMillis() > MAX_STEP_BACK_MILLIS
        || history != source.ids().defaultHistory()
        || ((doubt.lasts() || upkeep.foundDamage() || proofs.foundDamageIn(currentId))
            && age >= REPEAT_DAMAGED_MILLIS)
        || (saved != null
            && saved.indexes() > worker.env().limit("backup/indexes", MAX_INDEXES, 40));
  }

  /// The latest time in the current backup.
  private long highestMillis() {
    var saved = current == null ? null : current.state();
    if (saved == null) {
      // A resumed upload must first record its gap.
      return current == null ? savedMillis : 0;
    }
    return Math.max(saved.saved().millis(), saved.coverage().highestMillis());
  }

  private TargetState state() {
    var problem = next == null ? null : next.upload.problem(PATIENCE);
    if (problem == null && current != null) {
      problem = current.problem(PATIENCE);
    }
    return new TargetState(
        worker.repository().location(),
        worker.repository().isEncrypted(),
        currentId,
        renewal.count(),
        startedMillis,
        requestedMillis,
        savedMillis,
        next == null ? -1 : next.upload.copiedBytes(),
        problem != null
            ? String.valueOf(problem.getMessage())
            : Stream.of(
                    worker.repository().delay(),
                    renewal.error(),
                    standingError,
                    forks.error(),
                    upkeep.error(),
                    proofs.error())
                .filter(each -> !each.isEmpty())
                .findFirst()
                .orElse(""),
        upkeep.backups(),
        source.ids().isKnown()
            ? new TargetEvidence(repositoryId, history, upkeep.gaps(), proofs.last())
            : TargetEvidence.NONE);
  }

  /// @param ended is false if another leader continues with the same readers
  public void stop(boolean ended) {
    stopUploads(ended);
    renewal.stop(ended);
    upkeep.stop();
    forks.stop();
    worker.env().memory().release(MemoryUse.ANSWERS, reservedBytes);
    reservedBytes = 0;
  }

  private void stopUploads(boolean release) {
    Stream.of(previous, current, next == null ? null : next.upload)
        .filter(Objects::nonNull)
        .forEach(upload -> upload.stop(release, () -> {}));
    previous = null;
    current = null;
    next = null;
  }

  private Clock clock() {
    return worker.env().clock();
  }

  private long nowMillis() {
    return clock().wall().toEpochMilli();
  }
}
