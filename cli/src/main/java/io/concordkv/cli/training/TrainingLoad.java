package io.concordkv.cli.training;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/// The clients of a training run, in a process of their own. In the process of the servers, the
/// recorded profiles of gRPC and Netty would mix both sides of a connection.
///
/// The load resembles applications: mostly puts and reads, some transactions, a watch and a lease.
/// A few transfers and adds use a sharded keyspace.
public final class TrainingLoad {
  /// Connections, each with one call at a time.
  private static final int CLIENTS = 50;

  /// Calls in total. The optimizing compiler takes a method after some 5,000 calls. A short
  /// training records only the classes.
  private static final int CALLS = System.getenv("CONCORD_TRAIN_SHORT") == null ? 60_000 : 1_000;

  private static final int KEYS = 5_000;
  private static final int VALUE_BYTES = 256;
  private static final int LARGE_VALUE_BYTES = 2048;

  /// Limits the load and each call. On one core, the first calls of all clients take many seconds.
  private static final Duration LIMIT = Duration.ofSeconds(25);

  private static final String SHARDED = "training";
  private static final int SHARDS = 6;

  private final ConcordClient client;
  private final int number;
  private final ByteString value;

  private TrainingLoad(ConcordClient client, int number) {
    this.client = client;
    this.number = number;
    // Large values are incompressible, so that tables have both kinds of blocks.
    var large = new byte[LARGE_VALUE_BYTES];
    new SplittableRandom(number).nextBytes(large);
    value = ByteString.copyFrom(number < CLIENTS / 2 ? large : new byte[VALUE_BYTES]);
  }

  /// Sends the load to the servers at `endpoints`.
  ///
  /// @param certificates the directory of the [TrainingCertificates], for `https` endpoints
  /// @return an error code if an endpoint has served no client
  public static int run(List<String> endpoints, String certificates) {
    var tls = TrainingCertificates.clientSettings(Path.of(certificates));
    long deadline = System.nanoTime() + LIMIT.toNanos();
    var unserved = new ConcurrentHashMap<String, String>();
    endpoints.forEach(endpoint -> unserved.put(endpoint, "no client has finished"));
    try {
      useShards(options(endpoints.getFirst(), tls), deadline);
    } catch (RuntimeException failure) {
      unserved.put("shards", failure.toString());
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < CLIENTS; i++) {
        int number = i;
        var _ =
            threads.submit(() -> {
              var endpoint = endpoints.get(number % endpoints.size());
              try (var client = ConcordClient.open(options(endpoint, tls))) {
                new TrainingLoad(client, number).run(deadline);
                unserved.remove(endpoint);
              } catch (RuntimeException failure) {
                // On a busy machine, single clients may time out.
                unserved.replace(endpoint, failure.toString());
              }
            });
      }
    }
    // bin/start-up-cache shows lines with this prefix. It keeps the cache, which is still useful.
    unserved.forEach(
        (endpoint, cause) -> System.err.println("incomplete training: " + endpoint + ": " + cause));
    return (unserved.isEmpty() ? ExitCode.OK : ExitCode.BAD_CONNECTION).number();
  }

  private static ClientOptions options(String endpoint, TlsSettings tls) {
    var options =
        ClientOptions.of(List.of(Endpoint.parse(endpoint)))
            .withDialTimeout(LIMIT)
            .withCallTimeout(LIMIT);
    return endpoint.startsWith("https") ? options.withTls(tls) : options;
  }

  private static void useShards(ClientOptions options, long deadline) {
    try (var admin = ConcordClient.open(options)) {
      var _ =
          admin
              .keyspaces()
              .createSharded(
                  SHARDED,
                  KeyspaceSettings.getDefaultInstance(),
                  SHARDS,
                  Partitioning.getDefaultInstance());
    }
    // The other load needs most of the time.
    long end = deadline - LIMIT.toNanos() * 2 / 3;
    var callers = new ArrayList<CompletableFuture<Void>>();
    try (var client = ConcordClient.open(options.withKeyspace(SHARDED));
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < CLIENTS; i++) {
        var random = new SplittableRandom(i);
        Runnable transfers =
            () -> {
              for (int n = 0; n < CALLS / CLIENTS / 10 && System.nanoTime() - end < 0; n++) {
                transfer(
                    client, "a" + random.nextInt(CALLS), "b" + random.nextInt(CALLS), n % 3 == 0);
              }
            };
        callers.add(CompletableFuture.runAsync(transfers, threads));
      }
      callers.forEach(CompletableFuture::join);
    }
  }

  private static void transfer(ConcordClient client, String from, String to, boolean byAdds) {
    var _ =
        client.transact(tx -> {
          if (byAdds) {
            tx.add(from, -1);
            tx.add(to, 1);
          } else {
            var first = tx.get(from).orElse("0");
            tx.put(from, tx.get(to).orElse("0"));
            tx.put(to, first);
          }
          return true;
        });
  }

  private void run(long deadline) {
    var lease = client.lease().grant(60).getID();
    try (var _ = client.watch().key(key(number), 0)) {
      for (int i = 0; i < CALLS / CLIENTS && System.nanoTime() - deadline < 0; i++) {
        call(i, lease);
      }
    }
    var _ = client.lease().timeToLive(lease, true);
    var _ = client.lease().revoke(lease);
  }

  private void call(int i, long lease) {
    int key = (i * CLIENTS + number) % KEYS;
    var kv = client.kv();
    switch (i % 20) {
      case 1, 4, 7, 10 -> kv.range(range(key, key + 1, false));
      case 3, 13 -> kv.range(range(key, key + 1, true));
      case 5 -> kv.range(range(key, key + (i % 600 == 5 ? 1000 : 20), false));
      case 9, 15 -> kv.txn(increment(key));
      case 11 -> kv.put(put(number).setLease(lease).build());
      case 17 -> client.lease().keepAliveOnce(lease);
      case 19 -> kv.delete(DeleteRangeRequest.newBuilder().setKey(key(key)).build());
      default -> kv.put(put(key).build());
    }
  }

  private TxnRequest increment(int key) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key(key))
                .setTarget(Compare.CompareTarget.VERSION)
                .setResult(Compare.CompareResult.GREATER)
                .setVersion(0))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key)))
        .addFailure(RequestOp.newBuilder().setRequestRange(range(key, key + 1, false)))
        .build();
  }

  private PutRequest.Builder put(int key) {
    return PutRequest.newBuilder().setKey(key(key)).setValue(value);
  }

  private static RangeRequest range(int from, int to, boolean serializable) {
    return RangeRequest.newBuilder()
        .setKey(key(from))
        .setRangeEnd(to == from + 1 ? ByteString.EMPTY : key(to))
        .setSerializable(serializable)
        .build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-%06d".formatted(number));
  }
}
