package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;

/// Fills and compares stores, without the code of the replicator.
final class Stores {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private Stores() {}

  /// @param revision 0: the member's newest one
  static List<KeyValue> all(ConcordClient store, long revision) {
    var request = RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).setSerializable(true);
    return store.kv().range(request.setRevision(revision).build()).getKvsList();
  }

  static long revision(ConcordClient store) {
    return store
        .kv()
        .range(RangeRequest.newBuilder().setKey(ZERO).build())
        .getHeader()
        .getRevision();
  }

  /// Puts the keys `prefix` with the numbers below `keys`.
  ///
  /// @param leases gives the lease of each number
  static void fill(ConcordClient store, String prefix, int keys, IntToLongFunction leases) {
    for (int i = 0; i < keys; i += 125) {
      var txn = TxnRequest.newBuilder();
      for (int j = i; j < Math.min(keys, i + 125); j++) {
        var key = ByteString.copyFromUtf8(prefix + j);
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(key).setLease(leases.applyAsLong(j));
      }
      var _ = store.kv().txn(txn.build());
    }
  }

  static long put(ConcordClient store, String key, long lease) {
    var request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease);
    return store.kv().put(request.build()).getHeader().getRevision();
  }

  static void compact(ConcordClient store, long revision) {
    var _ = store.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /// All events of the revisions `from` to `to`.
  static List<Event> events(ConcordClient store, long from, long to) throws InterruptedException {
    var request = WatchCreateRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).setPrevKv(true);
    var events = new ArrayList<Event>();
    try (var watcher = store.watch().open(request.setStartRevision(from).build())) {
      while (watcher.revision() <= to) {
        events.addAll(Objects.requireNonNull(watcher.poll(TestCluster.READY)).getEventsList());
      }
    }
    events.removeIf(event -> event.getKv().getModRevision() > to);
    return events;
  }

  /// The granted times by id.
  static Map<Long, Long> leases(ConcordClient store) {
    var leases = new HashMap<Long, Long>();
    for (var lease : store.lease().list().getLeasesList()) {
      leases.put(lease.getID(), store.lease().timeToLive(lease.getID(), false).getGrantedTTL());
    }
    return leases;
  }

  static ShadowStatus awaitShadow(ConcordClient keyspace, Predicate<ShadowStatus> reached) {
    return Eventually.until(() -> keyspace.internal().shadow().status(), reached);
  }

  /// Waits until the shadow has the present revision of `etcd`, and compares all keys.
  static void awaitEqual(ConcordClient etcd, ConcordClient keyspace) {
    long revision = revision(etcd);
    var status =
        awaitShadow(
            keyspace,
            now -> now.getReport().getPhase() == Phase.FOLLOWING && now.getRevision() >= revision);
    var expected = all(etcd, revision);
    Eventually.holds("the member has it", TestCluster.READY, () -> has(keyspace, revision));
    assertThat(all(keyspace, revision).equals(expected)).as("equal keys").isTrue();
    assertThat(status.getReport().getOpenDifferences()).as(status.toString()).isZero();
  }

  private static boolean has(ConcordClient store, long revision) {
    var request = RangeRequest.newBuilder().setKey(ZERO).setSerializable(true).build();
    return store.kv().range(request).getHeader().getRevision() >= revision;
  }

  /// Changes the shadow without its replicator's knowledge, as a bug would.
  static void plant(TestCluster cluster, Function<ShadowStatus, ShadowCommand> command) {
    try (var keyspace = new ShadowKeyspace(cluster.options(0))) {
      var _ = keyspace.apply(command.apply(keyspace.status()));
    }
  }
}
