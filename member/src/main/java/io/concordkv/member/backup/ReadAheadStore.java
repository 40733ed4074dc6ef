package io.concordkv.member.backup;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reads the announced objects of a store in parallel. A restore passes over its objects several
/// times, so the first small ones also stay in memory. Used by one thread at a time, and by the
/// tasks of [#readAll].
///
/// Each read runs on a virtual thread, so an interrupt ends the wait for a silent target.
public final class ReadAheadStore implements ObjectStore {
  private static final int MAX_CACHED_OBJECT_BYTES = 64 << 10;

  /// The memory of an entry beside its content.
  private static final int ENTRY_BYTES = 256;

  /// Limit of running reads, with those that are no longer announced.
  private static final int MAX_READS = 64;

  /// The heap for each parallel task, which may hold the listing of a backup.
  private static final long TASK_BYTES = 64 << 20;

  private final ObjectStore store;
  private final Runnable onRead;
  private final Semaphore permits = new Semaphore(MAX_READS);
  private final Map<String, Future<Optional<Bytes>>> announced = new ConcurrentHashMap<>();
  private final Map<String, Bytes> cache = new ConcurrentHashMap<>();
  private long freeBytes;

  /// @param store it must allow concurrent reads, and stays open
  /// @param onRead runs before each read and each listing, on the calling thread
  public ReadAheadStore(ObjectStore store, long cacheBytes, Runnable onRead) {
    this.store = store;
    this.onRead = onRead;
    freeBytes = cacheBytes;
  }

  @Override
  public void readAhead(List<String> names) {
    announced.keySet().retainAll(Set.copyOf(names));
    for (var name : names) {
      if (!cache.containsKey(name) && !announced.containsKey(name) && permits.tryAcquire()) {
        announced.put(
            name,
            start(() -> {
              try {
                return Optional.ofNullable(store.get(name, 0, BlockSeal.MAX_BYTES));
              } finally {
                permits.release();
              }
            }));
      }
    }
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    onRead.run();
    boolean whole = offset == 0 && length == BlockSeal.MAX_BYTES;
    if (whole && cache.containsKey(name)) {
      return cache.get(name);
    }
    var started = whole ? announced.remove(name) : null;
    if (started == null) {
      return await(start(() -> Optional.ofNullable(store.get(name, offset, length)))).orElse(null);
    }
    var content = await(started).orElse(null);
    if (content != null) {
      remember(name, content);
    }
    return content;
  }

  private synchronized void remember(String name, Bytes content) {
    if (content.length() <= Math.min(MAX_CACHED_OBJECT_BYTES, freeBytes - ENTRY_BYTES)) {
      freeBytes -= content.length() + ENTRY_BYTES;
      cache.put(name, content);
    }
  }

  @Override
  public <T> List<T> readAll(List<Supplier<T>> tasks) {
    int threads = Math.clamp(Runtime.getRuntime().maxMemory() / TASK_BYTES, 1, MAX_READS);
    var pool =
        Executors.newFixedThreadPool(threads, Thread.ofVirtual().name("backup-scan").factory());
    try {
      var started = tasks.stream().map(task -> pool.submit(task::get)).toList();
      return started.stream().map(ReadAheadStore::await).toList();
    } finally {
      pool.shutdownNow();
    }
  }

  @Override
  public List<String> list(String folder) {
    onRead.run();
    return await(start(() -> store.list(folder)));
  }

  private static <T> Future<T> start(Supplier<T> read) {
    var task = new FutureTask<>(read::get);
    var _ = Thread.ofVirtual().name("backup-read").start(task);
    return task;
  }

  private static <T> T await(Future<T> read) {
    try {
      return read.get();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new BackupException(
          BackupException.Kind.TARGET, "a read of the repository was interrupted");
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof Error error) {
        throw error;
      }
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failed);
    }
  }

  @Override
  public void put(String name, Bytes content) {
    store.put(name, content);
  }

  @Override
  public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    return store.replace(name, expected, content);
  }

  @Override
  public void delete(String name) {
    store.delete(name);
  }

  @Override
  public String location() {
    return store.location();
  }
}
