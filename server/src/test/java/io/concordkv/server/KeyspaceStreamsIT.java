package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The end of endless streams in a keyspace beside the default one.
final class KeyspaceStreamsIT {
  private static final String KEYSPACE = "team";
  private static final long PATIENCE_SECONDS = 60;

  /// A server without changes skips its visits of the keyspaces after this time.
  private static final long QUIET_SECONDS = 3;

  @TempDir private Path directory;
  private List<LiveServer> servers = List.of();
  private ManagedChannel channel;

  /// The first response and the end of a stream.
  private static final class Answers<A> implements StreamObserver<A> {
    private final CompletableFuture<A> first = new CompletableFuture<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    @Override
    public void onNext(A answer) {
      first.complete(answer);
    }

    @Override
    public void onError(Throwable why) {
      end.complete(Status.fromThrowable(why));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }

    void expectOpen() throws Exception {
      assertThat(first.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isNotNull();
      var ended = end.copy().completeOnTimeout(Status.UNKNOWN, QUIET_SECONDS, TimeUnit.SECONDS);
      assertThat(ended.get()).isSameAs(Status.UNKNOWN);
    }

    Status awaitEnd() throws Exception {
      return end.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
  }

  @BeforeEach
  void start() {
    servers = LiveServer.three(directory, (_, _) -> false);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", servers.getFirst().port())
            .usePlaintext()
            .build();
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName(KEYSPACE).build());
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    servers.forEach(LiveServer::close);
  }

  private Channel inKeyspace(boolean needsLeader) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), KEYSPACE);
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "" + needsLeader);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private Answers<WatchResponse> watchWithLeader() throws Exception {
    var answers = new Answers<WatchResponse>();
    var watch = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
    WatchGrpc.newStub(inKeyspace(true))
        .watch(answers)
        .onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    answers.expectOpen();
    return answers;
  }

  @Test
  void a_watch_that_needs_a_leader_ends_when_the_keyspace_has_none() throws Exception {
    var answers = watchWithLeader();

    servers.subList(1, 3).forEach(LiveServer::close);

    assertThat(answers.awaitEnd().getDescription()).isEqualTo("etcdserver: no leader");
  }

  @Test
  void a_watch_that_needs_a_leader_ends_at_a_stalled_follower() throws Exception {
    // A linearizable read waits for the election.
    var _ =
        KVGrpc.newBlockingStub(inKeyspace(false))
            .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
    var status =
        MaintenanceGrpc.newBlockingStub(inKeyspace(false))
            .status(StatusRequest.getDefaultInstance());
    var follower =
        servers.stream()
            .filter(each -> each.node().id() != status.getLeader())
            .findFirst()
            .orElseThrow();
    channel.shutdownNow();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", follower.port()).usePlaintext().build();
    var answers = watchWithLeader();
    // The changes that follow the creation of the keyspace must be over.
    answers.expectOpen();

    var members =
        ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
    for (var member : members.getMembersList()) {
      if (member.getID() == follower.node().id()) {
        Files.delete(directory.resolve(member.getName()).resolve("lock"));
      }
    }

    assertThat(answers.awaitEnd().getDescription()).isEqualTo("etcdserver: no leader");
  }

  @Test
  void a_silent_stream_of_renewals_ends_when_the_keyspace_is_dropped() throws Exception {
    var answers = new Answers<LeaseKeepAliveResponse>();
    LeaseGrpc.newStub(inKeyspace(false))
        .leaseKeepAlive(answers)
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(1).build());
    answers.expectOpen();

    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .drop(DropKeyspaceRequest.newBuilder().setName(KEYSPACE).build());

    assertThat(answers.awaitEnd().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }
}
