package io.concordkv.backup.job;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A copy job into one backup, with its progress and its present problem. On the loop.
public final class BackupUpload {
  /// Failures of the source that are further apart are unrelated.
  private static final long RELATED_NANOS = Duration.ofSeconds(15).toNanos();

  /// Shards that come and go all the time leave no time outside a gap. The backup is then complete
  /// after this many confirmations.
  private static final int MAX_CONFIRMATIONS = 5;

  private final Clock clock;
  private final JournalSource source;
  private final RepositoryDestination destination;
  private final CopyJob job;
  private final HashRecorder hashes;
  private final TreeSet<Long> based = new TreeSet<>();
  private final TreeMap<Long, Failures> failures = new TreeMap<>();

  /// The last error of the repository, or null after a success.
  private @Nullable ConcordException destinationError;

  /// The number of shards in the last catalog.
  private int shards;

  /// The size of the items that this backup has got.
  private long copiedBytes;

  /// The confirmations so far that have found no time outside a gap.
  private int confirmations;

  /// Whether the backup can be restored.
  private boolean complete;

  /// Whether the backup has the hashes of its shards.
  private boolean hashed;

  /// Whether readers would miss uploads, and since when.
  private boolean doubted;

  /// The time at which the current doubt about the repository arose.
  private long doubtNanos;

  /// The time up to which the backup is confirmed to have all writes.
  private long savedNanos;

  /// The time at which the last items were copied.
  private long copiedNanos;

  private record Failures(long firstNanos, long lastNanos, ConcordException last) {}

  /// Starts the job.
  ///
  /// @param continuous is false if the upload stops when the backup is complete
  public BackupUpload(
      Env env,
      JournalSource source,
      RepositoryDestination destination,
      CopyJob.Options options,
      boolean continuous) {
    clock = env.clock();
    savedNanos = clock.nanos();
    copiedNanos = savedNanos;
    this.source = source;
    this.destination = destination;
    destination.setContinuous(continuous);
    var events = new Events(continuous);
    hashes = new HashRecorder(env, source, destination, events::sourceFailed);
    job = new CopyJob(env, source, destination, options, events);
    if (!continuous) {
      job.relaxPolls();
    }
  }

  private final class Events implements CopyJob.Listener {
    private final boolean continuous;

    Events(boolean continuous) {
      this.continuous = continuous;
    }

    @Override
    public void polled(ClusterCatalog catalog, ShardPositions positions) {
      shards = catalog.shardIds().size();
      failures.remove(0L);
      hashes.polled(catalog, continuous);
    }

    @Override
    public void copied(long shard, List<JournalItem> items) {
      failures.remove(shard);
      hashes.copied(shard, items.getLast());
      copiedNanos = clock.nanos();
      copiedBytes += items.stream().mapToLong(JournalItem::sizeBytes).sum();
      if (items.getLast() instanceof JournalItem.BaseEnd) {
        based.add(shard);
        hashed = false;
      }
    }

    @Override
    public void committed(ShardPositions cut) {
      if (destination.saved() != null) {
        destinationError = null;
      }
    }

    @Override
    public void caughtUp(long askedNanos) {
      savedNanos = askedNanos;
      doubtNanos = !doubted && !destination.doubt().isEmpty() ? clock.nanos() : doubtNanos;
      doubted = !destination.doubt().isEmpty();
      hashes.savedAt(askedNanos);
      hashed = hashes.wasDoneAt(askedNanos);
      if (continuous || hashed) {
        failures.values().removeIf(each -> each.lastNanos - askedNanos < 0);
        complete |=
            destination.saved() != null
                && (!doubted || destination.isResumed())
                && (destination.savedMillis() > 0 || ++confirmations >= MAX_CONFIRMATIONS);
      }
      if (complete && !continuous) {
        job.stop();
      }
    }

    @Override
    public void sourceFailed(long shard, ConcordException error) {
      forgetOldFailures();
      long now = clock.nanos();
      failures.merge(
          shard,
          new Failures(now, now, error),
          (old, _) -> new Failures(old.firstNanos, now, error));
    }

    @Override
    public void destinationFailed(ConcordException error) {
      destinationError = error;
      copiedBytes = 0;
      based.clear();
      hashes.destinationFailed();
      hashed = false;
    }
  }

  private void forgetOldFailures() {
    failures.values().removeIf(each -> clock.nanos() - each.lastNanos > RELATED_NANOS);
  }

  /// A failure of the target, or one of the source that has lasted for `patience`. Returns null if
  /// there is none. A new backup has the same time to appear in the listings of the target.
  public @Nullable ConcordException problem(Duration patience) {
    forgetOldFailures();
    if (destinationError == null
        && doubted
        && (complete || clock.nanos() - doubtNanos >= patience.toNanos())) {
      return new ConcordException(ErrorCode.BACKUP_FAILED, destination.doubt());
    }
    return destinationError != null
        ? destinationError
        : failures.values().stream()
            .filter(each ->
                each.lastNanos - each.firstNanos >= patience.toNanos()
                    || each.last.code() == ErrorCode.MEMBERS_TOO_OLD)
            .map(Failures::last)
            .findFirst()
            .orElse(null);
  }

  /// Null until this job has confirmed the backup. A single one then also has its hashes.
  public RepositoryDestination.@Nullable Saved saved() {
    return complete ? destination.saved() : null;
  }

  /// The state of the backup with its restorable times, or null until this job has confirmed it.
  public RepositoryDestination.@Nullable State state() {
    return complete ? destination.state() : null;
  }

  /// Whether a reader would miss uploads, because the listings of the target lack them.
  public boolean isDoubted() {
    return doubted;
  }

  /// Whether the backup has the hashes of all bases of this job.
  public boolean isHashed() {
    return hashed;
  }

  /// The time to which a restore has each write that was acknowledged before it, or 0 if it is
  /// unknown.
  public long savedMillis() {
    return destination.savedMillis();
  }

  /// Whether the backup lacks changes from before a time, and is on its way to get them.
  ///
  /// @param patience the longest time without progress
  public boolean isCatchingUp(long nanos, Duration patience) {
    long active = problem(patience) == null && copiedNanos - nanos > 0 ? copiedNanos : nanos;
    return savedNanos - nanos < 0 && clock.nanos() - active < patience.toNanos();
  }

  public long copiedBytes() {
    return copiedBytes;
  }

  public int shards() {
    return shards;
  }

  /// The number of shards with a complete base.
  public int copiedShards() {
    return Math.min(shards, based.size());
  }

  /// Keeps the reader registered while the target fails and the job does not.
  public void keepJournals() {
    if (destinationError != null) {
      source.retain(ShardPositions.NONE, Completion.of(_ -> {}, _ -> {}));
    }
  }

  /// Stops the job, and deletes an incomplete backup. If that fails, pruning deletes it later.
  ///
  /// @param release whether the source may forget the reader
  public void stop(boolean release, Runnable then) {
    job.stop();
    hashes.stop();
    Runnable discard = () -> destination.discard(Completion.of(_ -> then.run(), _ -> then.run()));
    if (release) {
      source.release(Completion.of(_ -> discard.run(), _ -> discard.run()));
    } else {
      discard.run();
    }
  }
}
