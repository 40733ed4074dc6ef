package io.concordkv.server;

import static io.concordkv.server.TenantCalls.addRoot;
import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.enableUsers;
import static io.concordkv.server.TenantCalls.login;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v3electionpb.CampaignRequest;
import io.concordkv.proto.v3electionpb.CampaignResponse;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Each kind of open call, in each kind of keyspace, when its user loses access. The node's
/// `ReducedAccessTest` has all kinds of logins and further reductions.
final class RevokedStreamsIT {
  enum Call {
    WATCH,
    STORE_WATCH,
    RENEWAL,
    OBSERVER,
    WAITING_LOCK,
    WAITING_CAMPAIGN
  }

  enum Reduction {
    NONE,
    REVOKE_ROLE,
    DELETE_USER,
    CHANGE_PASSWORD
  }

  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() {
    var auth = new AuthOptions(4, Duration.ofHours(1), null, Map.of(), false);
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.auth(auth));
    channel = channelTo(server.port()).build();
    for (var name : List.of("sharded", "closed", "tenant")) {
      var request = CreateKeyspaceRequest.newBuilder();
      if (name.equals("sharded")) {
        request.setShards(2).getPartitioningBuilder().setInput(Partitioning.Input.TAG);
      }
      var _ = KeyspacesGrpc.newBlockingStub(channel).create(request.setName(name).build());
    }
    enableUsers(with("concord-keyspace", "tenant", channel), "p");
    enableUsers(channel, "p");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static Channel as(String user, String keyspace) {
    var selected = with("concord-keyspace", keyspace, channel);
    return with(
        "token", login(keyspace.equals("tenant") ? selected : channel, user, "p"), selected);
  }

  static Stream<Arguments> cases() {
    return Stream.of("default", "sharded", "closed", "tenant")
        .flatMap(
            keyspace -> Stream.of(Reduction.values()).map(each -> Arguments.of(keyspace, each)));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void an_open_call_succeeds_only_while_its_user_has_access(String keyspace, Reduction reduction) {
    var name = keyspace + reduction;
    var admin = as("root", keyspace.equals("tenant") ? keyspace : "default");
    addRoot(admin, AuthUserAddRequest.newBuilder().setName(name).setPassword("p"));
    var user = as(name, keyspace);
    var root = as("root", keyspace);
    var open = new EnumMap<Call, Runnable>(Call.class);
    for (var call : Call.values()) {
      open.put(call, open(call, user, root, keyName(name, call)));
    }

    var users = AuthGrpc.newBlockingStub(admin);
    Object _ =
        switch (reduction) {
          case NONE -> users.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
          case REVOKE_ROLE ->
              users.userRevokeRole(
                  AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole("root").build());
          case DELETE_USER ->
              users.userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
          case CHANGE_PASSWORD ->
              users.userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName(name)
                      .setPassword("q")
                      .build());
        };

    var succeeded = EnumSet.noneOf(Call.class);
    open.forEach((call, continuation) -> {
      try {
        continuation.run();
        succeeded.add(call);
      } catch (StatusRuntimeException e) {
        assertThat(e.getMessage())
            .as(call.name())
            .containsPattern("permission denied|login of this stream|invalid auth token");
      }
    });
    assertThat(succeeded).isEqualTo(reduction == Reduction.NONE ? open.keySet() : Set.of());
    for (var call : List.of(Call.WAITING_LOCK, Call.WAITING_CAMPAIGN)) {
      var prefix = keyName(name, call);
      var keys =
          RangeRequest.newBuilder()
              .setKey(prefix)
              .setRangeEnd(prefix.concat(ByteString.copyFromUtf8("0")));
      assertThat(KVGrpc.newBlockingStub(root).range(keys.build()).getCount())
          .as("the keys after %s", call)
          .isEqualTo(succeeded.contains(call) ? 1 : 0);
    }
  }

  /// Watches span all shards, and locks and elections need a tag.
  private static ByteString keyName(String user, Call call) {
    boolean watches = call == Call.WATCH || call == Call.STORE_WATCH;
    return ByteString.copyFromUtf8(watches ? user + call : "{" + user + call + "}");
  }

  private static long grant(Channel to) {
    return LeaseGrpc.newBlockingStub(to)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  private static Iterator<WatchRangeResponse> watch(Channel to, ByteString from, ByteString end) {
    var watch =
        StoreGrpc.newBlockingStub(to)
            .withDeadlineAfter(60, TimeUnit.SECONDS)
            .watch(
                WatchRangeRequest.newBuilder()
                    .setRange(KeyRange.newBuilder().setKey(from).setRangeEnd(end))
                    .build());
    assertThat(watch.next().getEventsList()).isEmpty();
    return watch;
  }

  /// Skips the responses that only report positions.
  private static void awaitEvent(Iterator<WatchRangeResponse> watch) {
    var response = watch.next();
    while (response.getEventsCount() == 0) {
      response = watch.next();
    }
  }

  /// Opens a call. The result causes its next response and waits for it.
  private static Runnable open(Call call, Channel user, Channel root, ByteString name) {
    // This key also holds the lock, or leads the election.
    long lease = grant(root);
    var key = name.concat(ByteString.copyFromUtf8("/" + Long.toHexString(lease)));
    var end = name.concat(ByteString.copyFromUtf8("0"));
    var kv = KVGrpc.newBlockingStub(root);
    Runnable put =
        () -> {
          var _ = kv.put(PutRequest.newBuilder().setKey(key).setLease(lease).build());
        };
    put.run();
    return switch (call) {
      case WATCH -> {
        var responses = new StreamResponses<WatchResponse>();
        WatchGrpc.newStub(user)
            .watch(responses)
            .onNext(
                WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(name).setRangeEnd(end))
                    .build());
        assertThat(responses.next().getCanceled()).isFalse();
        yield () -> {
          put.run();
          var response = responses.next();
          if (response.getCanceled()) {
            throw Status.CANCELLED.withDescription(response.getCancelReason()).asRuntimeException();
          }
        };
      }
      case STORE_WATCH -> {
        var watch = watch(user, name, end);
        yield () -> {
          put.run();
          awaitEvent(watch);
        };
      }
      case RENEWAL -> {
        var responses = new StreamResponses<LeaseKeepAliveResponse>();
        var requests = LeaseGrpc.newStub(user).leaseKeepAlive(responses);
        Runnable renew =
            () -> {
              requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
              assertThat(responses.next().getTTL()).isPositive();
            };
        renew.run();
        yield renew;
      }
      case OBSERVER -> {
        var responses = new StreamResponses<LeaderResponse>();
        ElectionGrpc.newStub(user)
            .observe(LeaderRequest.newBuilder().setName(name).build(), responses);
        responses.next();
        yield () -> {
          put.run();
          responses.next();
        };
      }
      case WAITING_LOCK, WAITING_CAMPAIGN -> {
        var candidates = watch(root, name, end);
        var locked = new StreamResponses<LockResponse>();
        var elected = new StreamResponses<CampaignResponse>();
        if (call == Call.WAITING_LOCK) {
          LockGrpc.newStub(user)
              .lock(LockRequest.newBuilder().setName(name).setLease(grant(user)).build(), locked);
        } else {
          ElectionGrpc.newStub(user)
              .campaign(
                  CampaignRequest.newBuilder().setName(name).setLease(grant(user)).build(),
                  elected);
        }
        awaitEvent(candidates);
        yield () -> {
          var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
          (call == Call.WAITING_LOCK ? locked : elected).next();
        };
      }
    };
  }
}
