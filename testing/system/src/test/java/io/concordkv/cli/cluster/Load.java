package io.concordkv.cli.cluster;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Writers that put new keys continuously and record the acknowledged ones. They never repeat a
/// write with an unknown result: it may or may not exist.
public final class Load implements AutoCloseable {
  private static final int WRITERS = 8;
  private static final String PREFIX = "load/";

  /// Request timeout. Nothing responds to a request that a follower forwarded to a dead leader, and
  /// a long timeout would hide that a new leader already serves.
  private static final Duration PATIENCE = Duration.ofMillis(300);

  private final TestCluster cluster;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Set<String> attempted = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastBegunOfAcknowledged = new AtomicLong(System.nanoTime());
  private final CountDownLatch stop = new CountDownLatch(1);
  private final List<Thread> writers = new ArrayList<>();
  private volatile int awaited;

  public Load(TestCluster cluster) {
    this.cluster = cluster;
    for (var writer = 0; writer < WRITERS; writer++) {
      var number = writer;
      writers.add(Thread.ofPlatform().name("writer-" + writer).start(() -> write(number)));
    }
  }

  private void write(int writer) {
    try (var client = cluster.client(PATIENCE)) {
      for (long i = 0; stop.getCount() > 0; i++) {
        var key = PREFIX + writer + "/" + "%08d".formatted(i);
        attempted.add(key);
        var begun = System.nanoTime();
        try {
          client.kv().put(key, "value of " + key);
          acknowledged.add(key);
          lastBegunOfAcknowledged.accumulateAndGet(begun, (a, b) -> b - a > 0 ? b : a);
        } catch (ClientException unanswered) {
          // Retry after a pause: there may be a new leader by then.
        }
        pause();
      }
    }
  }

  /// Pauses briefly, and longer while the test waits for something else: starting nodes need the
  /// processor, too. Returns immediately when the load stops.
  private void pause() {
    try {
      var _ = stop.await(acknowledged.size() < awaited ? 5 : 20, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  public int acknowledged() {
    return acknowledged.size();
  }

  /// Whether a write that began after `nanos` was acknowledged.
  public boolean servedSince(long nanos) {
    return lastBegunOfAcknowledged.get() - nanos > 0;
  }

  public void awaitAcknowledged(int count) {
    awaited = count;
    Eventually.holds(
        count + " writes are acknowledged",
        Duration.ofMinutes(3),
        () -> acknowledged.size() >= count);
  }

  /// Stops the writers.
  @Override
  public void close() {
    stop.countDown();
    for (var writer : writers) {
      try {
        writer.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Returns acknowledged writes that are missing, and stored keys that were never written.
  public List<String> wrong(ConcordClient client) {
    var stored = stored(client);
    var lost = new HashSet<>(acknowledged);
    lost.removeAll(stored);
    var invented = new HashSet<>(stored);
    invented.removeAll(attempted);
    var wrong = new ArrayList<String>();
    lost.stream().sorted().limit(20).forEach(key -> wrong.add("lost " + key));
    invented.stream().sorted().limit(20).forEach(key -> wrong.add("never written " + key));
    return wrong;
  }

  private static Set<String> stored(ConcordClient client) {
    var keys = new HashSet<String>();
    var from = ByteString.copyFromUtf8(PREFIX);
    while (true) {
      var page =
          client
              .kv()
              .range(
                  RangeRequest.newBuilder()
                      .setKey(from)
                      .setRangeEnd(ByteString.copyFromUtf8("load0"))
                      .setLimit(1000)
                      .build());
      for (var pair : page.getKvsList()) {
        var key = pair.getKey().toStringUtf8();
        if (pair.getValue().toStringUtf8().equals("value of " + key)) {
          keys.add(key);
        }
      }
      if (!page.getMore()) {
        return keys;
      }
      from = page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
    }
  }
}
