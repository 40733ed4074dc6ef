package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.budget.ResizableEngine;
import io.concordkv.storage.engine.budget.VersionedEngine;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Applies memory limits to an engine, except for the sizes that its settings state. Engines that
/// are no [ResizableEngine] have no limits.
///
/// Owned by the store's loop.
final class EngineMemory {
  private final @Nullable ResizableEngine engine;
  private final Engine measured;
  private final boolean fixedBuffers;
  private final boolean fixedCache;

  /// The limit of the engine's write buffers, in bytes.
  private long bufferLimit;

  /// The limit of its cache, in bytes.
  private long cacheLimit;

  private EngineMemory(Engine engine, Map<String, String> settings) {
    this.engine = engine instanceof ResizableEngine resizable ? resizable : null;
    measured = engine;
    fixedBuffers = settings.containsKey("memtable-bytes") || settings.containsKey("delta-bytes");
    fixedCache = settings.containsKey("block-cache-bytes") || settings.containsKey("cache-bytes");
  }

  /// Gives `engine` the limits for use beside the open stores, as in a restore or a repair.
  static EngineMemory limitByDefault(Env env, Engine engine, Map<String, String> settings) {
    var memory = new EngineMemory(engine, settings);
    long bytes = Math.min(SharedMemory.defaultBytes(env), SharedMemory.MAX_BUFFER_BYTES);
    memory.limit(bytes / 2, bytes / 8);
    return memory;
  }

  void limit(long bufferBytes, long cacheBytes) {
    if (engine != null && !fixedBuffers) {
      engine.limitBuffers(bufferBytes);
    }
    if (engine != null && !fixedCache && cacheBytes != cacheLimit) {
      engine.resizeCache(cacheBytes);
    }
    bufferLimit = bufferBytes;
    cacheLimit = cacheBytes;
  }

  long bufferLimit() {
    return bufferLimit;
  }

  /// The size of the memtables that the limit applies to.
  long bufferedBytes() {
    return engine == null || fixedBuffers ? 0 : engine.bufferedBytes();
  }

  /// The size of the cached entries that the limit applies to.
  long cachedBytes() {
    return engine == null || fixedCache ? 0 : engine.cachedBytes();
  }

  /// The size of the flushed memtables that views still hold.
  long retainedBufferBytes() {
    return engine == null ? 0 : engine.retainedBytes();
  }

  /// The size of all old data that views still hold.
  long retainedBytes() {
    return measured instanceof VersionedEngine versioned
        ? versioned.retainedBytes()
        : retainedBufferBytes();
  }

  /// The total size of all versions that a [VersionedEngine] has ever kept for a view, or 0 for
  /// other engines.
  long supersededBytes() {
    return measured instanceof VersionedEngine versioned ? versioned.supersededBytes() : 0;
  }

  /// The size of an engine that has all its data in memory; 0 for other engines.
  long residentBytes() {
    return measured instanceof VersionedEngine ? measured.sizes().memory() : 0;
  }
}
