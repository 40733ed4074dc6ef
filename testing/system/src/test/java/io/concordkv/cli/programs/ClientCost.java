package io.concordkv.cli.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.SeriesPoints;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;

/// The load program of `bench/breadth`, whose `features.py` describes its input.
final class ClientCost {
  private static final String VALUE = "v".repeat(200);
  private static final List<AutoCloseable> IDLE = new ArrayList<>();

  private interface Loads {
    /// Runs one repetition of a feature, or returns false if the client lacks it.
    boolean step(String feature, int number, int size) throws InterruptedException;

    void watch(String key, int events) throws InterruptedException;

    void close();
  }

  private ClientCost() {}

  static void main(String[] arguments) throws InterruptedException {
    var input = new Scanner(System.in, UTF_8);
    Loads loads = null;
    while (input.hasNext()) {
      var feature = input.next();
      boolean known = true;
      if (loads == null || feature.equals("use")) {
        if (loads != null) {
          loads.close();
        }
        loads = open(arguments[0], input.next(), input.next());
      } else {
        known = repeat(loads, feature, input.nextInt(), input.nextInt());
      }
      IO.println(known ? "done" : "none");
    }
    System.exit(0);
  }

  private static Loads open(String kind, String url, String keyspace) {
    if (kind.equals("usual")) {
      return new Usual(Client.builder().endpoints(url).build());
    }
    var options = ClientOptions.of(url);
    return new Ours(
        ConcordClient.open(keyspace.equals("default") ? options : options.withKeyspace(keyspace)));
  }

  private static boolean repeat(Loads loads, String feature, int count, int size)
      throws InterruptedException {
    if (feature.equals("watch")) {
      loads.watch("value/" + size, count);
      return true;
    }
    for (int number = 0; number < count; number++) {
      if (!loads.step(feature, number, size)) {
        return false;
      }
    }
    return true;
  }

  private static void requireSize(long actual, int expected) {
    if (actual != expected) {
      throw new IllegalStateException("read " + actual + " items instead of " + expected);
    }
  }

  private record Ours(ConcordClient client) implements Loads {
    @Override
    public boolean step(String feature, int number, int size) throws InterruptedException {
      var kv = client.kv();
      switch (feature) {
        case "put" ->
            kv.put(ByteString.copyFromUtf8("value/" + size), ByteString.copyFrom(new byte[size]));
        case "get" -> kv.get("value/" + size);
        case "scan" -> requireSize(kv.scanPrefix("scan/" + size + "/").stream().count(), size);
        case "delete" -> kv.deletePrefix("delete/" + number + "/");
        case "txn" -> {
          var batch = new KvBatch().ifAbsent("txn/{t}/absent");
          for (int n = 0; n < size; n++) {
            batch.put("txn/{t}/" + n, VALUE);
          }
          kv.txn(batch);
        }
        case "transaction" ->
            transact("account/", size, (tx, key) -> tx.put(key, tx.get(key).orElse(VALUE)));
        case "add" -> {
          if (size == 1) {
            kv.add("counter/0", 1);
          } else {
            transact("counter/", size, (tx, key) -> tx.add(key, 1));
          }
        }
        case "idle" -> IDLE.add(client.watch().key("idle/" + IDLE.size()));
        case "lease" -> {
          try (var lease = client.lease().open(Duration.ofMinutes(1))) {
            var put =
                PutRequest.newBuilder()
                    .setValue(ByteString.copyFromUtf8(VALUE))
                    .setLease(lease.id());
            for (int n = 0; n < size; n++) {
              kv.put(put.setKey(ByteString.copyFromUtf8("leased/" + n)).build());
            }
          }
        }
        case "lock" -> new Locks(client).acquire("lock/{t}", Duration.ofMinutes(1)).close();
        case "search" -> {
          var search = IndexSearch.text("common").limit(size);
          requireSize(client.index("documents").search(search).getHitsCount(), size);
        }
        case "append" -> {
          var point =
              SeriesPoints.newBuilder()
                  .setName("load")
                  .addTimes(System.currentTimeMillis())
                  .addValues(1.5);
          var points = new SeriesPoints[size];
          Arrays.setAll(points, n -> point.putLabels("host", Integer.toString(n)).build());
          client.series().append(List.of(points));
        }
        case "series" -> {
          var request =
              RangeSeriesRequest.newBuilder().setSelector("stored{points=\"" + size + "\"}");
          requireSize(client.series().range(request.build()).getFirst().getValuesCount(), size);
        }
        default -> {
          return false;
        }
      }
      return true;
    }

    private void transact(String prefix, int size, BiConsumer<Transaction, String> change) {
      client.transact(tx -> {
        for (int n = 0; n < size; n++) {
          change.accept(tx, prefix + n);
        }
        return size;
      });
    }

    @Override
    public void watch(String key, int events) throws InterruptedException {
      try (var watcher = client.watch().key(key)) {
        IO.println("ready");
        for (int left = events; left > 0; ) {
          left -= watcher.next().getEventsCount();
        }
      }
    }

    @Override
    public void close() {
      client.close();
    }
  }

  private record Usual(Client client) implements Loads {
    @Override
    public boolean step(String feature, int number, int size) throws InterruptedException {
      var kv = client.getKVClient();
      var leases = client.getLeaseClient();
      switch (feature) {
        case "put" -> kv.put(bytes("value/" + size), ByteSequence.from(new byte[size])).join();
        case "get" -> kv.get(bytes("value/" + size)).join();
        case "scan" -> {
          var prefix = GetOption.builder().isPrefix(true).build();
          requireSize(kv.get(bytes("scan/" + size + "/"), prefix).join().getKvs().size(), size);
        }
        case "delete" ->
            kv.delete(
                    bytes("delete/" + number + "/"), DeleteOption.builder().isPrefix(true).build())
                .join();
        case "txn" -> {
          var puts = new Op[size];
          Arrays.setAll(puts, n -> Op.put(bytes("txn/{t}/" + n), bytes(VALUE), PutOption.DEFAULT));
          var missing = new Cmp(bytes("txn/{t}/absent"), Cmp.Op.EQUAL, CmpTarget.version(0));
          kv.txn().If(missing).Then(puts).commit().join();
        }
        case "idle" -> IDLE.add(open("idle/" + IDLE.size(), new Semaphore(0)));
        case "lease" -> {
          long id = leases.grant(60).join().getID();
          for (int n = 0; n < size; n++) {
            kv.put(bytes("leased/" + n), bytes(VALUE), PutOption.builder().withLeaseId(id).build())
                .join();
          }
          leases.revoke(id).join();
        }
        case "lock" -> {
          long id = leases.grant(60).join().getID();
          client.getLockClient().lock(bytes("lock/{t}"), id).join();
          leases.revoke(id).join();
        }
        default -> {
          return false;
        }
      }
      return true;
    }

    @Override
    public void watch(String key, int events) throws InterruptedException {
      var seen = new Semaphore(0);
      try (var _ = open(key, seen)) {
        IO.println("ready");
        for (int left = events; left > 0; left--) {
          seen.acquire();
        }
      }
    }

    /// Returns a confirmed watch, which adds a permit to `seen` for each event.
    private Watch.Watcher open(String key, Semaphore seen) throws InterruptedException {
      var options = WatchOption.builder().withCreateNotify(true).build();
      // The response that confirms the watch has no events, and counts as one.
      var watcher =
          client
              .getWatchClient()
              .watch(
                  bytes(key), options, each -> seen.release(Math.max(1, each.getEvents().size())));
      seen.acquire();
      return watcher;
    }

    private static ByteSequence bytes(String text) {
      return ByteSequence.from(text, UTF_8);
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
