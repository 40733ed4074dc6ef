package io.concordkv.node.shard;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.store.KeyspaceHasher;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The hashes that the latest compact revisions had before their compactions. As in etcd, a
/// compaction thus keeps the hash at its revision, until the member restarts. On the loop.
public final class CompactionHashes {
  private static final int MAX_KEPT = 10;
  private static final int MAX_RUNNING = 4;
  private static final int MAX_WAITING = 100;

  /// Each hash reads all data, so a store above etcd's default quota does without.
  private static final long MAX_STORE_BYTES = 2L << 30;

  private final Env env;
  private final MvccStore store;
  private final TreeMap<Long, KeyspaceHash> known = new TreeMap<>();

  /// The hashes in progress by revision, with the tasks that wait for them.
  private final TreeMap<Long, List<Runnable>> running = new TreeMap<>();

  private long compactRevision;
  private long era;
  private boolean closed;

  CompactionHashes(Env env, MvccStore store) {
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
    boolean affordable = running.size() < MAX_RUNNING && store.bytes() <= MAX_STORE_BYTES;
    var hasher = affordable ? store.hashBeforeCompaction() : null;
    if (hasher != null) {
      running.put(revision, new ArrayList<>());
      step(hasher, revision, era);
    }
  }

  private void step(KeyspaceHasher hasher, long revision, long begunIn) {
    StateReads.run(
        env,
        Lane.BACKGROUND,
        hasher::step,
        complete -> {
          boolean valid = !closed && begunIn == store.era();
          if (valid && !complete) {
            step(hasher, revision, begunIn);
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
    var waiting = running.remove(revision);
    if (waiting != null && !closed) {
      waiting.forEach(Runnable::run);
    }
  }

  /// Runs `then` as soon as no hash at `revision` is in progress. False if too many tasks wait.
  public boolean await(long revision, Runnable then) {
    var waiting = running.get(revision);
    if (waiting == null) {
      then.run();
      return true;
    }
    return waiting.size() < MAX_WAITING && waiting.add(then);
  }

  /// The hash at `revision` before its compaction; null: unknown.
  public @Nullable KeyspaceHash find(long revision) {
    return era == store.era() ? known.get(revision) : null;
  }

  void close() {
    closed = true;
  }
}
