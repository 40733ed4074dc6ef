package io.concordkv.node.shard;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.store.KeyspaceHasher;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The hashes that the latest compact revisions had before their compactions. As in etcd, a
/// compaction thus keeps the hash at its revision, until the member restarts. On the loop.
public final class CompactionHashes {
  private static final int MAX_KEPT = 10;
  private static final int MAX_RUNNING = 4;
  private static final int MAX_WAITING = 100;

  /// Each hash reads all data, so a larger store does without.
  private static final long MAX_STORE_BYTES = 16 << 20;

  /// Ends a hash of more data than expected: the files may be compressed.
  private static final int MAX_STEPS = 8;

  private final Env env;
  private final MvccStore store;
  private final LongSupplier fileBytes;
  private final TreeMap<Long, KeyspaceHash> known = new TreeMap<>();

  /// The hashes in progress by revision, with the tasks that wait for them.
  private final TreeMap<Long, Running> running = new TreeMap<>();

  /// The limit of concurrent hashes, which several shards may share.
  private final HashingLimit limit;

  /// The last revision whose hash was started.
  private long compactRevision;

  /// The store's era that the hashes belong to.
  private long era;

  private boolean closed;

  private record Running(long storeBytes, List<Runnable> waiting) {}

  CompactionHashes(Env env, MvccStore store, LongSupplier fileBytes, HashingLimit limit) {
    this.limit = limit;
    this.fileBytes = fileBytes;
    this.env = env;
    this.store = store;
  }

  /// Starts a hash if the store has just been compacted. Call it after each change.
  void start() {
    if (era != store.era()) {
      era = store.era();
      known.clear();
    }

    long revision = store.compactRevision();
    if (closed || revision <= compactRevision) {
      return;
    }
    compactRevision = revision;
    // The hash also reads the history, which the size of the store no longer has.
    long bytes = Math.max(store.bytes(), fileBytes.getAsLong());

    if (running.size() == MAX_RUNNING || bytes > MAX_STORE_BYTES || !limit.tryAcquire(bytes)) {
      return;
    }
    var hasher = store.hashBeforeCompaction();
    if (hasher == null) {
      limit.release(bytes);
    } else {
      running.put(revision, new Running(bytes, new ArrayList<>()));
      step(hasher, revision, era, MAX_STEPS);
    }
  }

  private void step(KeyspaceHasher hasher, long revision, long begunIn, int steps) {
    StateReads.run(
        env,
        Lane.BACKGROUND,
        hasher::step,
        complete -> {
          boolean valid = !closed && begunIn == store.era();
          if (valid && !complete) {
            if (steps > 1) {
              step(hasher, revision, begunIn, steps - 1);
            } else {
              end(hasher, revision);
            }
            return;
          }
          if (valid) {
            keep(hasher.result());
          }
          end(hasher, revision);
        },
        // The checks of the stored data report the damage.
        _ -> end(hasher, revision));
  }

  private void keep(KeyspaceHash hash) {
    known.put(hash.revision(), hash);
    if (known.size() > MAX_KEPT) {
      known.pollFirstEntry();
    }
  }

  private void end(KeyspaceHasher hasher, long revision) {
    hasher.close();
    var ended = Objects.requireNonNull(running.remove(revision));
    limit.release(ended.storeBytes);
    if (!closed) {
      ended.waiting.forEach(Runnable::run);
    }
  }

  /// Runs `then` as soon as no hash at `revision` is in progress. False if too many tasks wait.
  public boolean await(long revision, Runnable then) {
    var hash = running.get(revision);
    if (hash == null) {
      then.run();
      return true;
    }
    return hash.waiting.size() < MAX_WAITING && hash.waiting.add(then);
  }

  /// The hash at `revision` before its compaction, or null if it is unknown.
  public @Nullable KeyspaceHash find(long revision) {
    return era == store.era() ? known.get(revision) : null;
  }

  void close() {
    closed = true;
  }
}
