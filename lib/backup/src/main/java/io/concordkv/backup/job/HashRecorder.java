package io.concordkv.backup.job;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/// Lets the source hash its shards, one at a time, and gives the hashes to a backup. On the loop.
///
/// A shard is hashed after each base. Changed shards are hashed again in rounds, which take at most
/// half a percent of the time.
final class HashRecorder {
  private static final long LEAST_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int PAUSE_PER_WORK = 200;

  private final Env env;
  private final JournalSource source;
  private final RepositoryDestination destination;
  private final BiConsumer<Long, ConcordException> failed;

  /// The last copied position of each shard that has changed since its hash.
  private final TreeMap<Long, Long> changed = new TreeMap<>();

  /// The least position of each hash to ask for, in the order of the requests.
  private final LinkedHashMap<Long, Long> due = new LinkedHashMap<>();

  /// The hashes that the destination has, and may not have stored yet; values as in `due`.
  private final TreeMap<Long, Long> unsaved = new TreeMap<>();

  /// The start of the last round of hashes.
  private long roundNanos;

  /// The time that the hashes of that round have taken, which sets the pause.
  private long workNanos;

  /// The time at which the last hash was given to the backup.
  private long addedNanos;

  /// Whether the source can hash its shards.
  private boolean supported;

  /// Whether a shard is being hashed.
  private boolean busy;

  private boolean stopped;

  /// @param failed gets the failures of the source, with their shards
  HashRecorder(
      Env env,
      JournalSource source,
      RepositoryDestination destination,
      BiConsumer<Long, ConcordException> failed) {
    this.env = env;
    this.source = source;
    this.destination = destination;
    this.failed = failed;
    roundNanos = env.clock().nanos();
    addedNanos = roundNanos;
  }

  void copied(long shard, JournalItem last) {
    if (last instanceof JournalItem.BaseEnd) {
      due.put(shard, last.position());
      next();
    } else if (last instanceof JournalItem.Change) {
      changed.put(shard, last.position());
    }
  }

  /// @param again whether changed shards are hashed again
  void polled(ClusterCatalog catalog, boolean again) {
    supported = catalog.source().ids().isKnown();
    long now = env.clock().nanos();
    if (again && now - roundNanos > Math.max(LEAST_PAUSE_NANOS, PAUSE_PER_WORK * workNanos)) {
      roundNanos = now;
      workNanos = 0;
      changed.forEach(due::putIfAbsent);
      changed.clear();
    }
    next();
  }

  private void next() {
    if (!supported || busy || stopped || due.isEmpty()) {
      return;
    }
    busy = true;
    long shard = due.firstEntry().getKey();
    long least = due.firstEntry().getValue();
    long start = env.clock().nanos();
    Completion<Boolean> added =
        Completion.of(
            complete -> {
              if (complete) {
                due.remove(shard, least);
                unsaved.put(shard, least);
              }
              addedNanos = env.clock().nanos();
              busy = false;
              next();
            },
            error -> {
              busy = false;
              if (due.remove(shard, least) && error.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                due.put(shard, least);
                failed.accept(shard, error);
              }
            });
    source.contentHash(
        shard,
        least,
        added.after(hash -> {
          workNanos += env.clock().nanos() - start;
          hash.ifPresentOrElse(each -> destination.add(each, added), () -> added.done(false));
        }));
  }

  /// Notes that the destination has stored all hashes that it had received by this time.
  void savedAt(long nanos) {
    if (nanos - addedNanos > 0) {
      unsaved.clear();
    }
  }

  /// Notes that the destination has dropped its unstored hashes.
  void destinationFailed() {
    unsaved.forEach(due::putIfAbsent);
    unsaved.clear();
  }

  /// Whether the destination had all due hashes before this time.
  boolean wasDoneAt(long nanos) {
    return !supported || (due.isEmpty() && nanos - addedNanos >= 0);
  }

  void stop() {
    stopped = true;
  }
}
