package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// Keeps a store within its share of the [SharedMemory], and states the store's demands.
///
/// The demand for write buffers follows the rate of writes. That for the cache is twice its
/// content, so a cache grows as long as others leave it room.
///
/// Old readers hold flushed memtables, or old versions in an engine in memory. At their limit, new
/// snapshots are refused, so that writes can continue. Cursors and transactions can exceed it; a
/// quarter above it, writes are refused.
///
/// Owned by the store's loop, except for [#mayRefuseSnapshots()].
final class StoreMemory {
  /// A store asks for buffers that hold the writes of this many seconds.
  private static final int BUFFERED_SECONDS = 8;

  /// The memory of a change in a memtable, in addition to its key and value.
  private static final int CHANGE_BYTES = 48;

  /// The log has one such part of the write buffers, and the memtables have the others.
  private static final int BUFFER_PARTS = 4;

  /// The readers of an engine in memory are measured again after this many bytes of old versions.
  private static final int MEASURE_BYTES = 256 << 10;

  private final SharedMemory shared;
  private final SharedMemory.Share share;
  private final boolean readOnly;

  /// The engine that gets the store's share.
  private OpenEngine current;

  /// The size of write buffers that the store asks for. It follows the recent rate of writes.
  private long demand = SharedMemory.MAX_BUFFER_BYTES;

  /// The bytes that were written in the current second.
  private long written;

  /// The engine's durable commit at the last look.
  private long durableCommit;

  /// Whether the store has given its share back.
  private volatile boolean left;

  /// The memory of old readers that counts for this store, as of the last measurement.
  private volatile long readerBytes;

  /// The size of the current data of an engine in memory, at the same time.
  private volatile long residentBytes;

  /// The engine's [EngineMemory#supersededBytes()] at the same time.
  private long supersededBytes;

  StoreMemory(Env env, SharedMemory shared, long limitBytes, OpenEngine current) {
    this.shared = shared;
    this.current = current;
    readOnly = env instanceof ReadOnlyEnv;
    share =
        shared.join(
            limitBytes, SharedMemory.defaultBytes(env), () -> env.loop().post(this::shrink));
    resize();
  }

  /// Readers may keep the previous engine open, so it gives up its cache.
  void switchTo(OpenEngine next) {
    current.memory.limit(0, 0);
    current = next;
    resize();
  }

  /// The limit of the commits that wait in memory for the log.
  long logBytes() {
    return share.bufferBytes() / BUFFER_PARTS;
  }

  /// The limit of the keys that are remembered to find conflicts.
  long conflictBytes() {
    return share.bufferBytes() / 2;
  }

  void wrote(WriteBatch batch) {
    written += batch.bytes() + (long) CHANGE_BYTES * batch.changes().size();
    long wanted = Math.min(BUFFERED_SECONDS * written, SharedMemory.MAX_BUFFER_BYTES);
    if (wanted > 2 * demand) {
      demand = wanted;
      request();
      resize();
    }
  }

  /// A new view has replaced the previous one. After a flush, older views may hold its memtable.
  void published() {
    if (durableCommit != current.durableCommit()
        || current.memory.supersededBytes() - supersededBytes >= MEASURE_BYTES) {
      durableCommit = current.durableCommit();
      resize();
    }
  }

  /// Call it once a second.
  void tick() {
    demand = Math.clamp(BUFFERED_SECONDS * written, demand / 2, SharedMemory.MAX_BUFFER_BYTES);
    written = 0;
    request();
    shrink();
  }

  /// Throws if the stores that cannot flush have replayed more of their logs than the limit.
  void checkReplay() {
    if (readOnly && !shared.hold(share, current.memory.bufferedBytes())) {
      throw new ConcordException(
          ErrorCode.MEMORY_LIMIT,
          ("read-only stores keep the unflushed parts of their logs in memory, and these exceed the"
                  + " memory limit of %d bytes. Raise it with Options.withMemoryLimit or -Xmx, or open"
                  + " this store for writing and call compact(progress)")
              .formatted(share.totalBytes()));
    }
  }

  /// Whether [#snapshotRejection] may return an error. Any thread may call it.
  boolean mayRefuseSnapshots() {
    return readerBytes >= readerLimitBytes();
  }

  /// Readers get three eighths of the heap, so data in memory lowers their limit by that part of
  /// its size.
  private long readerLimitBytes() {
    long limit = share.readerLimitBytes();
    return Math.max(limit / 8, limit - residentBytes / 8 * 3);
  }

  /// The reason to refuse a new snapshot; null if there is none.
  @Nullable ConcordException snapshotRejection(ViewPublisher readers) {
    return rejection("snapshots", readerLimitBytes(), readers);
  }

  /// The reason to refuse a write; null if there is none.
  @Nullable ConcordException writeRejection(ViewPublisher readers) {
    long limit = readerLimitBytes();
    return rejection("writes", limit + limit / 4, readers);
  }

  private @Nullable ConcordException rejection(String what, long limit, ViewPublisher readers) {
    if (readerBytes >= limit) {
      resize(); // readers may have closed since
    }
    if (readerBytes < limit) {
      return null;
    }
    return new ConcordException(
        ErrorCode.MEMORY_LIMIT,
        ("open snapshots, cursors and transactions hold %d bytes of old data, and the"
                + " limit for new %s is %d. The oldest is %s. Close old readers, or raise -Xmx")
            .formatted(readerBytes, what, limit, readers.oldestReader()));
  }

  /// Returns the share to the other stores. The loop runs no other task meanwhile.
  void leave() {
    left = true;
    shared.leave(share);
    current.memory.limit(0, 0);
  }

  private void request() {
    long buffers = readOnly ? 0 : demand;
    shared.request(share, buffers, 2 * current.memory.cachedBytes());
  }

  private void resize() {
    long retained = current.memory.retainedBytes();
    readerBytes = shared.retain(share, retained);
    residentBytes = Math.max(0, current.memory.residentBytes() - retained);
    supersededBytes = current.memory.supersededBytes();
    current.memory.limit(share.bufferBytes() - logBytes(), share.cacheBytes());
  }

  /// The engine itself flushes only when it is written.
  private void shrink() {
    if (!left) {
      resize();
      if (!readOnly && current.memory.bufferedBytes() > current.memory.bufferLimit()) {
        current.engine.flush();
      }
    }
  }
}
