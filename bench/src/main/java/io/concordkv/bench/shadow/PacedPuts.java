package io.concordkv.bench.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Puts of 256 bytes on a fixed schedule, which does not wait for a slow response.
///
/// @param revision the revision of the last put
/// @param perSecond the throughput that the store has reached
record PacedPuts(int count, long revision, double perSecond) {
  static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(256));

  private static final int CLIENTS = 100;
  private static final int KEYS = 10_000;
  private static final int BATCH = 100;

  static PacedPuts run(ConcordClient store, int rate, Duration time) {
    return send(store, Math.toIntExact(rate * time.toSeconds()), 1e9 / rate);
  }

  /// With an interval of 0, as fast as the store responds.
  static PacedPuts send(ConcordClient store, int count, double intervalNanos) {
    var last = new AtomicLong();
    long startNanos = System.nanoTime();
    ParallelTasks.run(
        count,
        CLIENTS,
        number -> {
          long dueNanos = startNanos + (long) (number * intervalNanos);
          while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
          }
          var response = store.kv().put(key("load/", number % KEYS), VALUE);
          last.accumulateAndGet(response.getHeader().getRevision(), Math::max);
        });
    return new PacedPuts(count, last.get(), count * 1e9 / (System.nanoTime() - startNanos));
  }

  /// Stores `count` keys in transactions, and returns the last revision.
  static long fill(ConcordClient store, int count) {
    ParallelTasks.run(
        Math.ceilDiv(count, BATCH),
        4,
        batch -> {
          var puts = new KvBatch();
          for (int i = batch * BATCH; i < Math.min(count, (batch + 1) * BATCH); i++) {
            puts.put(key("stored/", i), VALUE);
          }
          var _ = store.kv().txn(puts);
        });
    return store.kv().put("filled", "").getHeader().getRevision();
  }

  private static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(prefix + number);
  }
}
