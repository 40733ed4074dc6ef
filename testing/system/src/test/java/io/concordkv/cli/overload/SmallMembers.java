package io.concordkv.cli.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.Partitioning;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Members with a heap of 160 MB. Calls go to the first one.
final class SmallMembers implements AutoCloseable {
  /// A key with a value of the largest size. It is also the leader of the election `large`.
  static final ByteString LARGE_KEY = WorstCalls.text("large/1");

  /// A range of 12 MB. All keys together exceed the limit for responses.
  static final RangeRequest FITTING =
      RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(24)).build();

  static final long LEASE = 1;
  static final String ROLE = "role";

  private static final int HEAP_MEGABYTES = 160;
  private static final int VALUES = 110;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[500_000]);

  final TestCluster cluster;
  private final RawCalls calls;

  SmallMembers(String name, int size) {
    cluster = TestCluster.of(name, size, "--bcrypt-cost=4").withHeap(HEAP_MEGABYTES).found();
    calls = connect();
  }

  private static ByteString key(int number) {
    return WorstCalls.text("data/%03d".formatted(number));
  }

  RawCalls connect() {
    return new RawCalls(cluster.clientPort(0));
  }

  /// Creates a keyspace with one copy.
  ///
  /// @param shards 0: an etcd keyspace
  void create(String name, int shards) {
    var settings = KeyspaceSettings.newBuilder().setReplicas(1).setTransactions(true);
    var request = CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings);
    if (shards > 0) {
      request.setShards(shards).setPartitioning(Partitioning.getDefaultInstance());
    }
    succeeds("default", KeyspacesGrpc.getCreateMethod(), request.build());
  }

  /// Stores 56 MB. An etcd keyspace also gets a lease with long keys, and a role.
  void fill(String keyspace, boolean sharded) {
    for (int i = 0; i < VALUES; i++) {
      put(keyspace, PutRequest.newBuilder().setKey(key(i)).setValue(VALUE));
    }
    var large = ByteString.copyFrom(new byte[WorstCalls.LARGE_BYTES]);
    put(keyspace, PutRequest.newBuilder().setKey(LARGE_KEY).setValue(large));
    if (!sharded) {
      var lease = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600).build();
      succeeds(keyspace, LeaseGrpc.getLeaseGrantMethod(), lease);
      put(
          keyspace,
          PutRequest.newBuilder()
              .setKey(WorstCalls.text("leased").concat(VALUE.substring(0, 100_000)))
              .setLease(LEASE));
      var role = AuthRoleAddRequest.newBuilder().setName(ROLE).build();
      succeeds(keyspace, AuthGrpc.getRoleAddMethod(), role);
    }
  }

  private void put(String keyspace, PutRequest.Builder request) {
    succeeds(keyspace, KVGrpc.getPutMethod(), request.build());
  }

  private void succeeds(String keyspace, MethodDescriptor<?, ?> method, MessageLite request) {
    var outcome = calls.run(keyspace, method, request);
    assertThat(outcome.code())
        .as(() ->
            "%s in %s: %s%n%s"
                .formatted(method.getFullMethodName(), keyspace, outcome.text(), logs()))
        .isEqualTo(Status.Code.OK);
  }

  private String logs() {
    return IntStream.range(0, cluster.size())
        .mapToObj(index -> cluster.server(index).output())
        .map(log -> log.substring(Math.max(0, log.length() - 2000)))
        .collect(Collectors.joining("\n\n"));
  }

  /// The default keyspace writes, reads more than a small response, and begins a watch.
  void stillServes() {
    var key = WorstCalls.text("probe");
    put("default", PutRequest.newBuilder().setKey(key).setValue(VALUE.substring(0, 20_000)));
    succeeds("default", KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    try (var watching = connect()) {
      var watch = watching.run("default", WatchGrpc.getWatchMethod(), WorstCalls.watch(key, 0));
      assertThat(watch.code()).as(watch.text()).isEqualTo(Status.Code.OK);
      assertThat(watch.bytes()).as("an answer without the reason of a refusal").isLessThan(60);
    }
    assertThat(logs()).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
  }

  @Override
  public void close() {
    calls.close();
    cluster.close();
  }
}
