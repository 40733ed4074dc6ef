package io.concordkv.bench.soak;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/// Overwrites a fixed set of keys on a thread of its own. Each write requires the last acknowledged
/// value of its key, so a lost write ends the run.
final class CheckedWrites {
  private static final String PREFIX = "checked/";
  private static final int KEYS = 500;
  private static final long PAUSE_MILLIS = 20;
  private static final int ATTEMPTS = 5;

  private final ConcordClient client;
  private final Map<String, String> acknowledged = new TreeMap<>();
  private final AtomicLong count = new AtomicLong();
  private final FutureTask<Map<String, String>> task = new FutureTask<>(this::run);
  private volatile boolean stopped;

  CheckedWrites(ConcordClient client) {
    this.client = client;
  }

  void start() {
    Thread.ofPlatform().daemon().name("checked-writes").start(task);
  }

  private Map<String, String> run() throws InterruptedException {
    while (!stopped) {
      long number = count.incrementAndGet();
      write(PREFIX + number % KEYS, "%0100d".formatted(number));
      Thread.sleep(PAUSE_MILLIS);
    }
    return acknowledged;
  }

  private void write(String key, String value) {
    var last = acknowledged.put(key, value);
    var batch =
        (last == null ? new KvBatch().ifAbsent(key) : new KvBatch().ifValue(key, last))
            .put(key, value);
    for (int attempt = 1; ; attempt++) {
      try {
        // An attempt with an unknown outcome may have written the value.
        if (client.kv().txn(batch).getSucceeded()
            || (attempt > 1 && value.equals(read(client).get(key)))) {
          return;
        }
        throw new IllegalStateException(key + " has lost its acknowledged value " + last);
      } catch (ClientException failed) {
        if (attempt == ATTEMPTS) {
          throw failed;
        }
      }
    }
  }

  /// Returns the number of writes so far. Throws if one has failed.
  long count() throws ExecutionException, InterruptedException {
    if (task.isDone()) {
      var _ = task.get();
    }
    return count.get();
  }

  /// Stops the writes, and returns the acknowledged values.
  Map<String, String> finish() throws ExecutionException, InterruptedException {
    stopped = true;
    return task.get();
  }

  /// Returns the values that a cluster has for these keys.
  static Map<String, String> read(ConcordClient from) {
    var values = new TreeMap<String, String>();
    from.kv()
        .scanPrefix(PREFIX)
        .forEach(pair -> values.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8()));
    return values;
  }
}
