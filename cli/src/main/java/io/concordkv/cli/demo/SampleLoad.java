package io.concordkv.cli.demo;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.client.transaction.TransactionConflictException;
import io.concordkv.client.transaction.TransactionPriority;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/// The programs of the sample shop: some dozen requests a second, rising and falling.
///
/// Each program repeats one step on a virtual thread. A failed step is followed by the next one, so
/// the load continues when members fail and return. The programs end with the process.
public final class SampleLoad {
  private static final Duration LEASE = Duration.ofSeconds(20);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

  /// Period of the rate of requests.
  private static final Duration WAVE = Duration.ofSeconds(90);

  private static final List<String> WATCHED =
      List.of("/config/production/", "/config/features/", "/services/");

  private final List<Endpoint> members;
  private final long begunNanos = System.nanoTime();

  private interface Step {
    /// @param round counts the steps of a program, from 0
    void run(int round) throws InterruptedException;
  }

  private SampleLoad(List<Endpoint> members) {
    this.members = members;
  }

  /// Starts the programs on a cluster with the [SampleData].
  public static void start(List<Endpoint> members) {
    var load = new SampleLoad(members);
    for (int i = 0; i < members.size(); i++) {
      load.services(load.client(i, "default"), i + 1);
    }
    load.deployments(load.client(0, "default"));
    load.visitors(load.client(1, SampleData.SESSIONS));
    load.orders(load.client(2, SampleData.ORDERS));
    var series = load.client(0, SampleSeries.KEYSPACE).series();
    repeat(_ -> {
      Thread.sleep(Duration.ofSeconds(15));
      series.append(SampleSeries.points(Duration.ZERO));
    });
  }

  /// A client that prefers one member, so that each member has connections.
  private ConcordClient client(int member, String keyspace) {
    var order =
        IntStream.range(0, members.size())
            .mapToObj(i -> members.get((member + i) % members.size()))
            .toList();
    var patience = Duration.ofSeconds(5);
    return ConcordClient.open(
        ClientOptions.of(order)
            .withDialTimeout(patience)
            .withCallTimeout(patience)
            .withKeyspace(keyspace));
  }

  /// One instance of each service. They register, read their settings, and compete for a lock and a
  /// leadership.
  private void services(ConcordClient client, int instance) {
    for (var service : SampleValues.SERVICES) {
      repeat(_ -> {
        try (var lease = client.lease().open(LEASE)) {
          client
              .kv()
              .txn(
                  new KvBatch()
                      .put(
                          ByteString.copyFromUtf8(SampleValues.instanceKey(service, instance)),
                          ByteString.copyFromUtf8(SampleValues.instance(service, instance)),
                          lease.id()));
          Thread.sleep(Duration.ofSeconds(30 + skewed(300)));
        }
        Thread.sleep(Duration.ofSeconds(2));
      });
    }
    WATCHED.forEach(prefix -> watch(client, prefix));
    repeat(_ -> {
      client.kv().get(SampleValues.settingsKey("production", skewed(SampleValues.SERVICES)));
      client.kv().get(SampleValues.flagKey(skewed(SampleValues.FLAGS)));
      pace(300);
    });
    repeat(_ -> {
      try (var _ = new Locks(client).acquire("/locks/invoice-export", LEASE)) {
        Thread.sleep(Duration.ofSeconds(12));
      }
    });
    var name = ByteString.copyFromUtf8("scheduler-" + instance);
    repeat(_ -> {
      try (var _ = new Elections(client).campaign("/elections/scheduler", name, LEASE)) {
        Thread.sleep(Duration.ofSeconds(60));
      }
    });
  }

  private void deployments(ConcordClient client) {
    watch(client, "/registry/pods/");
    repeat(round -> {
      Thread.sleep(Duration.ofSeconds(2));
      client
          .kv()
          .put(
              SampleValues.flagKey(skewed(SampleValues.FLAGS)),
              SampleValues.flag(5 * (round % 21)));
      if (round % 3 == 0) {
        var stage = SampleValues.STAGES.get(round % 2);
        var service = skewed(SampleValues.SERVICES);
        client
            .kv()
            .put(
                SampleValues.settingsKey(stage, service),
                SampleValues.settings(stage, service, SampleData.VERSIONS + round / 3));
      }
    });
  }

  private void visitors(ConcordClient sessions) {
    repeat(_ -> {
      var key = SampleValues.sessionKey(skewed(SampleValues.SESSIONS));
      sessions.kv().get(key);
      sessions.kv().put(key, SampleValues.session(skewed(SampleValues.PRODUCTS)));
      pace(200);
    });
  }

  /// Orders change two keyspaces at once. Slow stock counts keep some transactions open.
  private void orders(ConcordClient client) {
    watch(client, "order/");
    int half = SampleValues.PRODUCTS / 2;
    repeat(round -> {
      int product = skewed(half);
      client.transact(tx -> {
        var key = SampleValues.stockKey(product);
        int left = count(tx.in(SampleData.INVENTORY).get(key));
        tx.in(SampleData.INVENTORY)
            .put(key, Integer.toString(left > 0 ? left - 1 : SampleData.FULL_STOCK));
        tx.in(SampleData.ORDERS)
            .put(
                SampleValues.orderKey(SampleValues.PRODUCTS + round),
                SampleValues.order(product, 1));
        return null;
      });
      pace(700);
    });
    var priorities = List.of(TransactionPriority.values());
    for (var priority : priorities) {
      repeat(round -> {
        // Each priority has its own products, which no order changes.
        int product = half + (3 * round + priorities.indexOf(priority)) % half;
        client.transact(
            priority,
            tx -> {
              int stock =
                  count(tx.in(SampleData.INVENTORY).getForUpdate(SampleValues.stockKey(product)));
              var report = "stock-count/" + SampleValues.product(product);
              tx.in(SampleData.ORDERS).getForUpdate(report);
              LockSupport.parkNanos(Duration.ofMillis(1500 + skewed(2500)).toNanos());
              tx.in(SampleData.ORDERS).put(report, Integer.toString(stock));
              return null;
            });
      });
    }
  }

  /// A user of the console may have deleted the key, or written any text.
  private static int count(Optional<String> value) {
    return value.filter(text -> text.matches("[0-9]{1,9}")).map(Integer::parseInt).orElse(0);
  }

  private static void watch(ConcordClient client, String prefix) {
    repeat(_ -> {
      try (var watcher = client.watch().prefix(prefix)) {
        while (true) {
          watcher.next();
        }
      }
    });
  }

  private static void repeat(Step step) {
    Thread.startVirtualThread(() -> {
      try {
        for (int round = 0; ; round = (round + 1) % 1_000_000) {
          try {
            step.run(round);
          } catch (ClientException | TransactionConflictException | LockLostException failed) {
            Thread.sleep(AFTER_FAILURE);
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  /// Waits for about `usualMillis`, longer or shorter as the wave says.
  private void pace(long usualMillis) throws InterruptedException {
    double phase = 2 * Math.PI * (System.nanoTime() - begunNanos) / WAVE.toNanos();
    double rate = (1 + 0.5 * Math.sin(phase)) * ThreadLocalRandom.current().nextDouble(0.7, 1.3);
    Thread.sleep(Math.round(usualMillis / rate));
  }

  /// A random number below `bound`. Small ones are more frequent, so that some keys are hot.
  private static int skewed(int bound) {
    return (int) (bound * Math.pow(ThreadLocalRandom.current().nextDouble(), 2));
  }

  private static String skewed(List<String> names) {
    return names.get(skewed(names.size()));
  }
}
