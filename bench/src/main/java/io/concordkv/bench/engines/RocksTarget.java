package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;
import org.rocksdb.TransactionDB;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// RocksDB with the sizes of `lsm`: blocks of 8 KiB, filters of 10 bits, index and filters in the
/// cache, five write buffers, and 128 MiB in the first level. Without syncs, its log stays in the
/// process for up to a second.
final class RocksTarget implements BenchTarget {
  private static final List<String> BUSY =
      List.of(
          "rocksdb.num-immutable-mem-table",
          "rocksdb.num-running-flushes",
          "rocksdb.compaction-pending",
          "rocksdb.num-running-compactions");

  /// Native resources to free, in reverse order.
  private final List<AutoCloseable> owned = new ArrayList<>();

  private final RocksDB db;
  private final WriteOptions writing;
  private final ReadOptions reading;

  RocksTarget(Path directory, TargetFactory.Way way, boolean log, CompressionType compression) {
    RocksDB.loadLibrary();
    var cache = own(new LRUCache(way.cacheBytes()));
    var table =
        new BlockBasedTableConfig()
            .setBlockSize(8 << 10)
            .setBlockCache(cache)
            .setCacheIndexAndFilterBlocks(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setFilterPolicy(own(new BloomFilter(10)));
    var options =
        own(new Options())
            .setCreateIfMissing(true)
            .setWriteBufferSize(way.bufferBytes())
            .setLevelCompactionDynamicLevelBytes(true)
            .setMaxWriteBufferNumber(5)
            .setMaxBytesForLevelBase(128 << 20)
            .setManualWalFlush(!way.synced())
            .setMaxBackgroundJobs(2)
            .setBytesPerSync(1 << 20)
            .setCompressionType(compression)
            .setTableFormatConfig(table);
    writing = own(new WriteOptions()).setSync(way.synced()).setDisableWAL(!log);
    reading = own(new ReadOptions());
    var path = directory.toString();
    db =
        own(
            checked(() ->
                way.transactional()
                    ? TransactionDB.open(options, path)
                    : RocksDB.open(options, path)));
    if (log && !way.synced()) {
      AutoCloseable _ = own(this::syncLog);
      var _ = own(new PeriodicSync(this::syncLog));
    }
  }

  private void syncLog() {
    try {
      db.flushWal(true);
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public void exchange(Bytes one, Bytes other) {
    while (true) {
      try (var tx = ((TransactionDB) db).beginTransaction(writing)) {
        var first = tx.getForUpdate(reading, BenchTarget.array(one), true);
        tx.put(BenchTarget.array(one), tx.getForUpdate(reading, BenchTarget.array(other), true));
        tx.put(BenchTarget.array(other), first);
        tx.commit();
        return;
      } catch (RocksDBException failed) {
        var code = failed.getStatus().getCode();
        if (code != Status.Code.Busy && code != Status.Code.TryAgain) {
          throw new IllegalStateException(failed);
        }
      }
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    owned.add(resource);
    return resource;
  }

  private interface Work<T extends @Nullable Object> {
    T run() throws RocksDBException;
  }

  private static <T extends @Nullable Object> T checked(Work<T> work) {
    try {
      return work.run();
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public void put(Bytes key, Bytes value) {
    try {
      db.put(writing, BenchTarget.array(key), BenchTarget.array(value));
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public void putAll(List<Bytes> keys, List<Bytes> values) {
    try (var batch = new WriteBatch()) {
      for (int i = 0; i < keys.size(); i++) {
        batch.put(BenchTarget.array(keys.get(i)), BenchTarget.array(values.get(i)));
      }
      db.write(writing, batch);
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public void delete(Bytes key) {
    try {
      db.delete(writing, BenchTarget.array(key));
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    try {
      var value = db.get(BenchTarget.array(key));
      return value == null ? null : Bytes.wrap(value);
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Override
  public long scan(Bytes from, int limit) {
    try (var iterator = db.newIterator()) {
      long sum = 0;
      int left = limit;
      for (iterator.seek(BenchTarget.array(from));
          left-- > 0 && iterator.isValid();
          iterator.next()) {
        sum += sum(iterator);
      }
      return sum;
    }
  }

  @Override
  public long scanBack(int limit) {
    try (var iterator = db.newIterator()) {
      long sum = 0;
      int left = limit;
      for (iterator.seekToLast(); left-- > 0 && iterator.isValid(); iterator.prev()) {
        sum += sum(iterator);
      }
      return sum;
    }
  }

  private static long sum(RocksIterator iterator) {
    return TargetReader.sumOf(iterator.key(), iterator.value());
  }

  @Override
  public TargetReader reader() {
    return new SharedReader(this);
  }

  @Override
  public void settle() {
    try (var flush = new FlushOptions().setWaitForFlush(true)) {
      db.flush(flush);
    } catch (RocksDBException failed) {
      throw new IllegalStateException(failed);
    }
    while (BUSY.stream().anyMatch(name -> checked(() -> db.getLongProperty(name)) > 0)) {
      BackgroundWait.brief();
    }
  }

  @Override
  public void close() {
    for (var resource : owned.reversed()) {
      try {
        resource.close();
      } catch (Exception failed) {
        throw new IllegalStateException(failed);
      }
    }
  }
}
