package io.concordkv.cli.check;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.PutRequest;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// Writes random keys with a limited number of pending requests, and records the latencies.
final class RandomWriters {
  private final ConcordClient client;
  private final ByteString prefix;
  private final int keyBytes;
  private final ByteString value;
  private final int clients;
  private final Semaphore free;
  private final SplittableRandom random = new SplittableRandom();

  // Guarded by this.
  private final Map<String, Integer> failures = new TreeMap<>();
  private long count;
  private double sum;
  private double sumOfSquares;
  private double slowest;

  /// @param clients maximum number of pending requests
  RandomWriters(
      ConcordClient client, ByteString prefix, int keyBytes, int valueBytes, int clients) {
    this.client = client;
    this.prefix = prefix;
    this.keyBytes = keyBytes;
    this.value = ByteString.copyFrom(new byte[valueBytes]);
    this.clients = clients;
    this.free = new Semaphore(clients);
  }

  /// Sends one write, as soon as fewer than the maximum are pending.
  void write() throws InterruptedException {
    free.acquire();
    var key = new byte[keyBytes];
    var id = Long.toHexString(random.nextLong()).getBytes(StandardCharsets.UTF_8);
    System.arraycopy(id, 0, key, 0, id.length);
    var request =
        PutRequest.newBuilder()
            .setKey(prefix.concat(ByteString.copyFrom(key)))
            .setValue(value)
            .build();
    long begun = System.nanoTime();
    var _ =
        client
            .kv()
            .putAsync(request)
            .whenComplete((_, why) -> {
              record((System.nanoTime() - begun) / 1e9, why);
              free.release();
            });
  }

  private synchronized void record(double seconds, @Nullable Throwable why) {
    if (why != null) {
      var reason =
          why instanceof ClientException known
              ? String.valueOf(known.getMessage())
              : why.toString();
      failures.merge(reason, 1, Integer::sum);
      return;
    }
    count++;
    sum += seconds;
    sumOfSquares += seconds * seconds;
    slowest = Math.max(slowest, seconds);
  }

  /// Waits for all pending writes.
  Result finish() throws InterruptedException {
    free.acquire(clients);
    free.release(clients);
    synchronized (this) {
      double mean = count == 0 ? 0 : sum / count;
      double variance = count == 0 ? 0 : Math.max(0, sumOfSquares / count - mean * mean);
      return new Result(count, slowest, Math.sqrt(variance), new TreeMap<>(failures));
    }
  }

  /// @param slowestSeconds the longest latency
  /// @param deviationSeconds standard deviation of the latencies
  /// @param failures number of failed writes for each reason
  record Result(
      long count, double slowestSeconds, double deviationSeconds, Map<String, Integer> failures) {}
}
