package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/// A client that never stops writing, and remembers each acknowledged write.
final class BusyWriter implements AutoCloseable {
  private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
  private final Thread thread;
  private volatile boolean closed;

  BusyWriter(ConcordClient client, String prefix) {
    thread = Thread.ofPlatform().daemon().start(() -> write(client, prefix));
  }

  private void write(ConcordClient client, String prefix) {
    var kv = client.kv().withCallTimeout(Duration.ofSeconds(2));
    for (int i = 0; !closed; i++) {
      try {
        acknowledged.put(prefix + i, kv.put(prefix + i, "v").getHeader().getRevision());
        var _ = i % 3 == 0 ? kv.delete(prefix + "changing") : kv.put(prefix + "changing", "v" + i);
      } catch (ClientException refused) {
        // It tries the next key.
      }
      LockSupport.parkNanos(2_000_000);
    }
  }

  /// Waits for further acknowledged writes.
  void proceeds() {
    int wanted = acknowledged.size() + 20;
    Eventually.holds("writes succeed", TestCluster.READY, () -> acknowledged.size() >= wanted);
  }

  /// Stops, and finds each acknowledged write in `store` with its revision.
  void isCompleteIn(ConcordClient store) {
    close();
    var found = new HashMap<String, Long>();
    Stores.all(store, 0)
        .forEach(pair -> found.put(pair.getKey().toStringUtf8(), pair.getModRevision()));
    assertThat(acknowledged).isNotEmpty();
    assertThat(found).containsAllEntriesOf(acknowledged);
  }

  @Override
  public void close() {
    closed = true;
    Eventually.holds("the writer ends", TestCluster.READY, () -> !thread.isAlive());
  }
}
