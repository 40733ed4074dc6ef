package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.ShardState;
import io.concordkv.tls.context.TlsContext;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Calls through members without a replica, while another member is frozen or replicas move. The
/// cluster has TLS and users. The callers are plain gRPC clients that repeat nothing.
@Tag("long")
final class ForwardedCallsIT {
  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of("forwarded-calls", 4, "--bcrypt-cost=4", "--balancing=off")
          .withTls()
          .withUsers();

  /// Shorter than the 13 s after which keep-alive pings close the connection to a frozen member.
  private static final int DEADLINE_SECONDS = 9;

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int OUTSIDER = 3;

  // These pauses only limit the processor time of the test.
  private static final long CALL_PAUSE_NANOS = 50_000_000;
  private static final long SURVEY_PAUSE_NANOS = 300_000_000;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final AtomicInteger rounds = new AtomicInteger();

  @BeforeAll
  static void makeFirstMemberAProcess() {
    NODES.separate(0);
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  void a_frozen_follower_fails_no_call() {
    var callers = new ArrayList<KVGrpc.KVBlockingStub>();
    for (var name : List.of("frozen", "frozen-sharded")) {
      create(name, "n1,n2,n3");
      callers.add(caller(OUTSIDER, name));
    }
    // The first member gets the calls as the leader, and then becomes a follower.
    for (int leader : List.of(0, 1)) {
      List.of("default", "frozen", "frozen-sharded").forEach(name -> lead(name, leader));
      IntStream.range(0, 10).forEach(_ -> callers.forEach(this::putAndGet));
    }

    NODES.server(0).freeze();
    try {
      for (int i = 0; i < 50 && failures.isEmpty(); i++) {
        callers.forEach(this::putAndGet);
      }
    } finally {
      NODES.server(0).thaw();
    }

    assertThat(failures).isEmpty();
  }

  @Test
  void a_read_that_was_sent_to_a_frozen_leader_is_repeated() {
    create("leader", "n1,n2,n3");
    lead("default", 1);
    lead("leader", 0);
    var caller = caller(OUTSIDER, "leader");
    putAndGet(caller);

    NODES.server(0).freeze();
    try {
      var all = ByteString.copyFrom(new byte[1]);
      var read = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setSerializable(true);
      assertThat(limited(caller).range(read.build()).getHeader().getMemberId()).isNotEqualTo(id(0));
    } finally {
      NODES.server(0).thaw();
    }
  }

  @Test
  void planned_moves_fail_no_call() {
    var names = List.of("moved", "moved-sharded");
    names.forEach(name -> create(name, "n1,n2,n3"));
    var running = new AtomicBoolean(true);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int member = 0; member < NODES.size(); member++) {
          for (var name : names) {
            var caller = caller(member, name);
            threads.execute(() -> {
              while (running.get()) {
                putAndGet(caller);
                LockSupport.parkNanos(CALL_PAUSE_NANOS);
              }
            });
          }
        }
        // The leader leaves, then a follower, then two members at once, and then the sole replica.
        names.forEach(name -> lead(name, 0));
        move(names, "n2,n3,n4");
        names.forEach(name -> lead(name, 2));
        NODES.ok("node drain n2");
        names.forEach(name -> awaitReplicas(name, "n1,n3,n4"));
        NODES.ok("node accept n2");
        move(names, "n4");
        move(names, "n2");
      } finally {
        running.set(false);
      }
    }

    System.out.println("puts and gets during the moves: " + 2 * rounds.get());
    assertThat(failures).isEmpty();
    assertThat(rounds).hasPositiveValue();
  }

  /// Writes a new key. Its version shows that the write was executed exactly once.
  private void putAndGet(KVGrpc.KVBlockingStub caller) {
    var key = ByteString.copyFromUtf8("key/" + rounds.incrementAndGet());
    try {
      var _ = limited(caller).put(PutRequest.newBuilder().setKey(key).build());
      var read = limited(caller).range(RangeRequest.newBuilder().setKey(key).build());
      if (read.getKvsCount() != 1 || read.getKvs(0).getVersion() != 1) {
        failures.add("wrong result: " + read);
      }
    } catch (StatusRuntimeException e) {
      failures.add(caller.getChannel().authority() + ": " + e.getMessage());
    }
  }

  private static KVGrpc.KVBlockingStub limited(KVGrpc.KVBlockingStub caller) {
    return caller.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private KVGrpc.KVBlockingStub caller(int member, String keyspace) {
    var tls = TlsContext.client(NODES.certificates().clientSettings(), "127.0.0.1", true, _ -> {});
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", NODES.clientPort(member))
            .sslContext(tls)
            .disableRetry()
            .build();
    channels.add(channel);
    var selected = with(channel, "concord-keyspace", keyspace);
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword(TestCluster.PASSWORD);
    var token = AuthGrpc.newBlockingStub(selected).authenticate(login.build()).getToken();
    return KVGrpc.newBlockingStub(with(selected, "token", token));
  }

  private static Channel with(Channel channel, String header, String value) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void create(String name, String members) {
    NODES.ok("keyspace create " + name + (name.endsWith("sharded") ? " --shards=2" : ""));
    move(List.of(name), members);
  }

  private static void move(List<String> names, String members) {
    names.forEach(name -> NODES.ok("keyspace alter " + name + " --members=" + members));
    names.forEach(name -> awaitReplicas(name, members));
  }

  private static void awaitReplicas(String name, String members) {
    var wanted =
        IntStream.range(0, NODES.size())
            .filter(i -> members.contains(TestCluster.name(i)))
            .mapToObj(ForwardedCallsIT::id)
            .collect(Collectors.toSet());
    Eventually.holds(
        name + " is on " + members,
        PATIENCE,
        () ->
            shards(name).stream()
                .allMatch(shard -> Set.copyOf(shard.getMembersList()).equals(wanted)));
  }

  private static void lead(String name, int member) {
    long id = id(member);
    Eventually.holds(
        TestCluster.name(member) + " leads " + name,
        PATIENCE,
        () -> {
          var others = shards(name).stream().filter(shard -> shard.getLeader() != id).toList();
          others.forEach(shard -> transfer(shard, id));
          return others.isEmpty();
        });
  }

  private static void transfer(ShardState shard, long to) {
    try {
      NODES.client().inspection().transferLeader(shard.getId(), shard.getLeader(), to);
    } catch (ClientException outdated) {
      // The reported leader can be a former one. The caller tries again.
    }
  }

  private static List<ShardState> shards(String name) {
    LockSupport.parkNanos(SURVEY_PAUSE_NANOS);
    return NODES.client().placement().shards().stream()
        .filter(shard -> shard.getKeyspace().equals(name))
        .toList();
  }

  private static long id(int member) {
    return NODES.client().cluster().members(false).getMembersList().stream()
        .filter(each -> each.getName().equals(TestCluster.name(member)))
        .findFirst()
        .orElseThrow()
        .getID();
  }
}
