package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.base.Check;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchWaits;
import io.concordkv.bench.ClientWorkload;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.LoadMeasurement;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DefragmentRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.HashKVRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.Metadata;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The operations that may delay other clients. `COUNT` is the number of keys of a large range, and
/// a tenth of it the number of leases and watches.
enum LongOperation {
  RANGE("range", store -> store.fill("k", store.count), LongOperation::rangeAll),
  USAGE("du", UsageComparison::prepare, UsageComparison::run),
  TRANSACTION("txn", _ -> {}, LongOperation::transaction),
  HASH("hash", store -> store.fill("k", store.count), store -> hash(store)),
  SNAPSHOT(
      "snapshot",
      store -> store.fill("k", store.count),
      store ->
          store.call(
              MaintenanceGrpc.getSnapshotMethod(),
              SnapshotRequest.getDefaultInstance().toByteArray())),
  COMPACTION("compaction", LongOperation::overwrite, LongOperation::compact),
  DEFRAGMENTATION("defragment", store -> store.fill("k", store.count), LongOperation::defragment),
  WATCH_RESTORE("watch-restore", store -> store.fill("w", tenth(store)), LongOperation::watchAll),
  DELETE_RANGE("delete-range", store -> store.fill("k", store.count), store -> delete(store, "k")),
  DELETE_RANGE_PREVIOUS(
      "delete-range-prev", store -> store.fill("p", tenth(store)), LongOperation::deletePrevious),
  DELETE_RANGE_WATCHED(
      "delete-range-watched",
      store -> {
        store.fill("k", store.count);
        store.watchRange("k");
      },
      store -> delete(store, "k")),
  LARGE_LEASE(
      "lease-large",
      store -> {
        store.grant(1, 3600);
        store.fill("l", tenth(store), _ -> 1);
      },
      store -> store.leases().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build())),
  LEASE_LIST(
      "lease-list",
      store -> grantAll(store, 3600),
      store -> {
        for (int i = 0; i < 5; i++) {
          store.call(
              LeaseGrpc.getLeaseLeasesMethod(),
              LeaseLeasesRequest.getDefaultInstance().toByteArray());
        }
      }),
  LEASE_EXPIRY("lease-expiry", store -> expireSoon(store), LongOperation::awaitExpiry),
  LEASE_EXPIRY_WATCHED(
      "lease-expiry-watched",
      store -> {
        expireSoon(store);
        store.watchKeys("l", tenth(store), 0);
      },
      LongOperation::awaitExpiry),
  LEASE_EXPIRY_NEW_LEADER(
      "lease-expiry-new-leader",
      store -> expireSoon(store),
      store -> {
        while (store.size("l") > tenth(store) / 2) {
          BenchCluster.pause(20);
        }
        store.cluster.lead(1);
        store.awaitEmpty("l", LongOperation.EXPIRY_LIMIT_SECONDS);
        store.cluster.lead(0);
      }),
  /// The steady client has a keyspace of its own. etcd has none, so there it uses other keys.
  NEIGHBOUR("neighbour", QuietKeyspace::create, LongOperation::loadAndCompact),
  LOGIN("login", store -> store.cluster.enableUsers(), LongOperation::login);

  /// Leases that measure how fast the store grants them.
  private static final int FIRST_GRANTS = 1000;

  private static final long LEAST_SECONDS = 8;

  private static final int EXPIRY_LIMIT_SECONDS = 60;
  private static final long LOAD_MILLIS = 15_000;

  /// etcd allows 128 operations in a transaction, with those around it.
  private static final int NESTED = 60;

  final String label;
  private final Consumer<MeasuredStore> preparation;
  private final Consumer<MeasuredStore> operation;

  LongOperation(
      String label, Consumer<MeasuredStore> preparation, Consumer<MeasuredStore> operation) {
    this.label = label;
    this.preparation = preparation;
    this.operation = operation;
  }

  static List<LongOperation> parse(String labels) {
    if (labels.isEmpty()) {
      return List.of(values());
    }
    return Stream.of(labels.split(",", -1)).map(LongOperation::named).toList();
  }

  private static LongOperation named(String label) {
    return Arrays.stream(values())
        .filter(each -> each.label.equals(label))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "there is no operation "
                    + label
                    + ", only "
                    + String.join(", ", Arrays.stream(values()).map(each -> each.label).toList())));
  }

  /// Brings the store into the state that the operation needs.
  void prepare(MeasuredStore store) {
    preparation.accept(store);
  }

  void run(MeasuredStore store) {
    operation.accept(store);
  }

  /// The headers of the steady client.
  Metadata headers() {
    return this == NEIGHBOUR ? QuietKeyspace.headers() : new Metadata();
  }

  /// 100 clients put all the time, with a compaction every second.
  private static void loadAndCompact(MeasuredStore store) {
    long end = System.nanoTime() + LOAD_MILLIS * 1_000_000L;
    var compactions =
        Thread.ofVirtual()
            .start(() -> {
              while (System.nanoTime() - end < 0) {
                BenchCluster.pause(1000);
                compact(store);
              }
            });
    LoadMeasurement.prepare(store.cluster, ClientWorkload.PUT, 100, LOAD_MILLIS);
    BenchWaits.await(compactions::join);
  }

  private static int tenth(MeasuredStore store) {
    return store.count / 10;
  }

  private static void rangeAll(MeasuredStore store) {
    store.call(KVGrpc.getRangeMethod(), MeasuredStore.all("k").toByteArray());
  }

  private static void transaction(MeasuredStore store) {
    var all = TxnRequest.newBuilder();
    for (int i = 0; i < NESTED; i++) {
      var inner = TxnRequest.newBuilder();
      for (int j = 0; j < NESTED; j++) {
        inner.addSuccess(MeasuredStore.put("t", i * NESTED + j, 0));
      }
      all.addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
    }
    var _ = store.keys().txn(all.build());
  }

  private static void hash(MeasuredStore store) {
    for (int node = 0; node < BenchCluster.NODES; node++) {
      var _ = store.maintenance(node).hashKV(HashKVRequest.getDefaultInstance());
    }
  }

  private static void overwrite(MeasuredStore store) {
    store.fill("k", store.count);
    store.fill("k", store.count);
  }

  private static void compact(MeasuredStore store) {
    var _ =
        store
            .keys()
            .compact(
                CompactionRequest.newBuilder()
                    .setRevision(store.revision())
                    .setPhysical(true)
                    .build());
  }

  private static void defragment(MeasuredStore store) {
    for (int node = 0; node < BenchCluster.NODES; node++) {
      var _ = store.maintenance(node).defragment(DefragmentRequest.getDefaultInstance());
    }
  }

  /// Each watch begins before the puts of its key, and reads them from the history.
  private static void watchAll(MeasuredStore store) {
    int size = tenth(store);
    store.watchKeys("w", size, store.revisionBeforeFill() + 1).awaitEvents(size);
  }

  private static void delete(MeasuredStore store, String prefix) {
    var _ = store.keys().deleteRange(deletion(prefix).build());
  }

  private static void deletePrevious(MeasuredStore store) {
    store.call(KVGrpc.getDeleteRangeMethod(), deletion("p").setPrevKv(true).build().toByteArray());
  }

  private static DeleteRangeRequest.Builder deletion(String prefix) {
    return DeleteRangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix + "/"))
        .setRangeEnd(MeasuredStore.end(prefix));
  }

  /// A lease with a key each. All of them end at about the same time.
  private static void expireSoon(MeasuredStore store) {
    // They end so late that all of them exist before, with their keys.
    long from = System.nanoTime();
    store.forEach(FIRST_GRANTS, _ -> store.grant(0, 3600));
    long now = System.nanoTime();
    long prepared =
        now + LEAST_SECONDS * 1_000_000_000L + 2 * (now - from) * tenth(store) / FIRST_GRANTS;
    long end = prepared + store.leadMillis * 1_000_000;
    var leases = new long[tenth(store)];
    store.forEach(
        leases.length,
        i -> leases[i] = store.grant(0, Math.max(2, (end - System.nanoTime()) / 1_000_000_000L)));
    store.fill("l", leases.length, i -> leases[i]);
    while (prepared - System.nanoTime() > 3_500_000_000L) {
      BenchCluster.pause(20);
    }
  }

  private static void grantAll(MeasuredStore store, long seconds) {
    store.forEach(tenth(store), _ -> store.grant(0, seconds));
  }

  private static void awaitExpiry(MeasuredStore store) {
    Check.that(store.size("l") > 0, "the leases expire during the measurement, not before it");
    store.awaitEmpty("l", EXPIRY_LIMIT_SECONDS);
  }

  /// 20 logins at a time.
  private static void login(MeasuredStore store) {
    var request =
        AuthenticateRequest.newBuilder()
            .setName("client")
            .setPassword(ClusterAccess.PASSWORD)
            .build();
    store.forEach(
        20,
        _ -> {
          var _ = AuthGrpc.newBlockingStub(store.channels().get(0)).authenticate(request);
        });
  }
}
