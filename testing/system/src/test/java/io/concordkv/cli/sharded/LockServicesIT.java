package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.ShardState;
import io.concordkv.proto.v3electionpb.CampaignRequest;
import io.concordkv.proto.v3electionpb.CampaignResponse;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.ResignRequest;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.concordkv.proto.v3lockpb.UnlockRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The services `Lock` and `Election` during splits, moves and overload, with users. The callers
/// are plain gRPC clients of the first member that repeat nothing.
final class LockServicesIT {
  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of("lock-services", 2, "--bcrypt-cost=4", "--balancing=off").withUsers();

  private static final ByteString NAME = ByteString.copyFromUtf8("{jobs}");
  private static final LeaderRequest ELECTION = LeaderRequest.newBuilder().setName(NAME).build();

  private final ManagedChannel connection =
      NettyChannelBuilder.forAddress("127.0.0.1", NODES.clientPort(0)).usePlaintext().build();
  private Channel caller = connection;
  private String keyspace = "";

  @AfterEach
  void close() {
    connection.shutdownNow();
  }

  @Test
  void waiters_and_observers_continue_across_a_split() throws Exception {
    create("split", "--shards=1 --by=hash:tag");
    var reader = user("reader", "read");
    caller = user("writer", "readwrite");
    assertThatThrownBy(() -> lock(ByteString.copyFromUtf8("{other}"), grant(600)).get())
        .hasMessageContaining("permission denied");

    handOver(reader, () -> NODES.ok("shard split", shard().getId()));
  }

  @ParameterizedTest
  @CsvSource({"moved, --replicas=0", "moved-shard, --shards=1 --by=hash:tag"})
  @Tag("long")
  void waiters_and_observers_continue_across_moves(String name, String options) throws Exception {
    create(name, "--replicas=1 " + options);
    moveTo(0);

    handOver(caller, () -> moveTo(1));
    handOver(caller, () -> moveTo(0));
  }

  /// Queues candidates before and after `change`, and lets each of them win or leave.
  private void handOver(Channel observer, Runnable change) throws Exception {
    var first = campaign(grant(600)).get().getLeader();
    var leaders =
        ElectionGrpc.newBlockingStub(observer)
            .withDeadlineAfter(2, TimeUnit.MINUTES)
            .observe(ELECTION);
    assertThat(leaders.next().getKv().getKey()).isEqualTo(first.getKey());
    var leaving = campaign(grant(600));
    awaitCandidates(2);
    var second = lock(NAME, grant(600));
    awaitCandidates(3);

    change.run();

    var third = campaign(grant(600));
    awaitCandidates(4);
    assertThat(leaving.cancel(true)).isTrue();
    awaitCandidates(3);
    assertThat(second).isNotDone();
    revoke(first.getLease());
    var held = leaders.next().getKv();
    assertThat(second.get().getKey()).isEqualTo(held.getKey());
    assertThat(third).isNotDone();
    unlock(held.getKey());
    var last = third.get().getLeader();
    assertThat(leaders.next().getKv().getKey()).isEqualTo(last.getKey());
    assertThat(held.getCreateRevision()).isStrictlyBetween(first.getRev(), last.getRev());
    var _ =
        ElectionGrpc.newBlockingStub(caller)
            .resign(ResignRequest.newBuilder().setLeader(last).build());
    awaitCandidates(0);
  }

  @Test
  void a_lock_expires_after_a_split() throws Exception {
    create("expiry", "--shards=1 --by=hash:tag");
    var _ = lock(NAME, grant(5)).get();
    var next = lock(NAME, grant(600));

    NODES.ok("shard split", shard().getId());

    assertThat(next.get().getKey().startsWith(NAME)).isTrue();
    awaitCandidates(1);
  }

  @ParameterizedTest
  @CsvSource({"tag, {jobs}", "3, jobs/lock/lock"})
  void the_error_for_a_name_in_several_buckets_shows_a_working_one(String hash, String working)
      throws Exception {
    create("by-" + hash, "--shards=1 --by=hash:" + hash);
    var name = ByteString.copyFromUtf8("jobs");
    var request = LeaderRequest.newBuilder().setName(name).build();
    var elections = ElectionGrpc.newBlockingStub(caller).withDeadlineAfter(1, TimeUnit.MINUTES);

    assertThatThrownBy(lock(name, 0)::get)
        .hasMessageContaining("FAILED_PRECONDITION")
        .hasMessageEndingWith(working);
    assertThatThrownBy(() -> elections.leader(request)).hasMessageEndingWith(working);
    assertThatThrownBy(elections.observe(request)::next).hasMessageEndingWith(working);
    assertThat(lock(ByteString.copyFromUtf8(working), 0).get().getKey().toStringUtf8())
        .startsWith(working);
  }

  /// The shard is on the other member, so the inner requests are forwarded.
  @ParameterizedTest
  @CsvSource({"limited, 0, --replicas=0", "limited-shard, 1, --shards=1 --by=hash:tag"})
  @Tag("long")
  void a_rate_limit_stops_neither_a_cleanup_nor_an_admitted_wait(
      String name, int member, String options) throws Exception {
    create(name, "--replicas=1 " + options);
    moveTo(member);
    long holder = grant(600);
    var held = lock(NAME, holder).get();
    var leaving = lock(NAME, grant(600));
    awaitCandidates(2);
    var next = lock(NAME, grant(600));
    awaitCandidates(3);
    NODES.ok("keyspace alter --rate-limit=1", name);
    var get = RangeRequest.newBuilder().setKey(NAME).build();
    var flooding = new AtomicBoolean(true);
    var sent = new CountDownLatch(50);
    var flood =
        Thread.startVirtualThread(() -> {
          while (flooding.get()) {
            var _ = KVGrpc.newFutureStub(caller).range(get);
            sent.countDown();
            LockSupport.parkNanos(20_000_000);
          }
        });

    try {
      sent.await();
      assertThat(leaving.cancel(true)).isTrue();
      NODES.ok("--keyspace=" + name + " lease revoke", Long.toHexString(holder));
      assertThat(next.get().getKey()).isNotEqualTo(held.getKey());
    } finally {
      flooding.set(false);
      flood.join();
    }
  }

  private void create(String name, String options) {
    NODES.ok("keyspace create " + name + " " + options);
    keyspace = name;
    caller = login("root");
  }

  private Channel user(String name, String permission) {
    NODES.ok("user add " + name + ":" + TestCluster.PASSWORD);
    NODES.ok("role add", name);
    NODES.ok("user grant-role", name, name);
    NODES.ok(
        "--keyspace=" + keyspace + " role grant-permission --prefix", name, permission, "{jobs}/");
    return login(name);
  }

  private Channel login(String user) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(TestCluster.PASSWORD);
    var token = AuthGrpc.newBlockingStub(connection).authenticate(request.build()).getToken();
    var headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), keyspace);
    return ClientInterceptors.intercept(
        connection, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private ShardState shard() {
    return NODES.client().placement().shards().stream()
        .filter(each -> each.getKeyspace().equals(keyspace))
        .findFirst()
        .orElseThrow();
  }

  private long grant(long seconds) {
    return LeaseGrpc.newBlockingStub(caller)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
        .getID();
  }

  private void revoke(long lease) {
    var _ =
        LeaseGrpc.newBlockingStub(caller)
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  private Future<LockResponse> lock(ByteString name, long lease) {
    return LockGrpc.newFutureStub(caller)
        .withDeadlineAfter(1, TimeUnit.MINUTES)
        .lock(LockRequest.newBuilder().setName(name).setLease(lease).build());
  }

  private void unlock(ByteString key) {
    var _ = LockGrpc.newBlockingStub(caller).unlock(UnlockRequest.newBuilder().setKey(key).build());
  }

  private Future<CampaignResponse> campaign(long lease) {
    return ElectionGrpc.newFutureStub(caller)
        .withDeadlineAfter(1, TimeUnit.MINUTES)
        .campaign(CampaignRequest.newBuilder().setName(NAME).setLease(lease).build());
  }

  private void awaitCandidates(int count) {
    var all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("{jobs}/"))
            .setRangeEnd(ByteString.copyFromUtf8("{jobs}0"))
            .build();
    var _ =
        Eventually.until(
            () -> KVGrpc.newBlockingStub(caller).range(all), found -> found.getCount() == count);
  }

  private void moveTo(int member) {
    var wanted =
        NODES.client().cluster().members(false).getMembersList().stream()
            .filter(each -> each.getName().equals(TestCluster.name(member)))
            .map(each -> each.getID())
            .toList();
    NODES.ok("keyspace alter --members=" + TestCluster.name(member), keyspace);
    var _ =
        Eventually.until(
            () -> {
              LockSupport.parkNanos(200_000_000);
              return shard().getMembersList();
            },
            wanted::equals);
  }
}
