package io.concordkv.server.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.call.CallObserver;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.MemberTypeRule;
import io.concordkv.edge.call.PermissionRule;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.SlowCalls;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.server.LiveServer;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the order of the checks in the documentation of this package with the code. A call that
/// fails a check and all later ones must get the error of that check.
final class CheckOrderIT {
  private static final Path DOCUMENTATION =
      Path.of(System.getProperty("concord.root", ".."))
          .resolve("core/edge/src/main/java/io/concordkv/edge/call/package-info.java");

  /// An incomplete tag, which makes any message malformed.
  private static final ByteString GARBAGE = ByteString.copyFrom(new byte[] {-1});

  private static final int QUOTA_BYTES = 1 << 20;

  private enum Check {
    HEADERS("`CallStarts`", "the host of a call must have at most"),
    SETUP("`AuthenticationGate`", "the cluster is not set up"),
    KEYSPACE("`KeyspaceRoutes`", ErrorCode.KEYSPACE_NOT_FOUND.message()),
    TENANT("`TenantAccess`", "the keyspace is closed"),
    MESSAGE("`RequestParser`", "error unmarshalling request"),
    MEMORY("`UnaryMethod`: memory", "too many requests"),
    MEMBER_TYPE("`MemberTypeRule`", ErrorCode.NOT_SUPPORTED_FOR_WITNESS.message()),
    LEADER("`LeaderRule`", ErrorCode.NO_LEADER.message()),
    METHOD_PERMISSION("`PermissionRule`", ErrorCode.PERMISSION_DENIED.message()),
    ARGUMENTS("The service:", ErrorCode.KEY_EMPTY.message()),
    CALLER("`CallerGuard`", "invalid auth token"),
    QUOTA("`RequestAdmission` again", ErrorCode.NO_SPACE.message());

    /// The words with which the documentation names the check.
    final String mention;

    final String error;

    Check(String mention, String error) {
      this.mention = mention;
      this.error = error;
    }
  }

  /// Makes a call that fails all of these checks.
  private interface FailingCall {
    void run(List<Check> failed) throws IOException;
  }

  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void closeChannels() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  void a_put_passes_the_checks_of_a_member_in_the_documented_order(@TempDir Path directory)
      throws IOException {
    try (var gated = open(directory.resolve("gated"), true);
        var member = open(directory.resolve("member"), false)) {
      var token = setUp(connect(member.port(), "member"));
      assertDocumentedOrder(
          failed -> put(failed.contains(Check.SETUP) ? gated : member, token, failed),
          Check.HEADERS,
          Check.SETUP,
          Check.KEYSPACE,
          Check.TENANT,
          Check.MESSAGE,
          Check.ARGUMENTS,
          Check.CALLER,
          Check.QUOTA);
    }
  }

  @Test
  void a_unary_method_applies_its_rules_in_the_documented_order() throws IOException {
    assertDocumentedOrder(
        this::addMember,
        Check.MESSAGE,
        Check.MEMORY,
        Check.MEMBER_TYPE,
        Check.LEADER,
        Check.METHOD_PERMISSION,
        Check.ARGUMENTS);
  }

  private static void assertDocumentedOrder(FailingCall call, Check... checks) throws IOException {
    var text = Files.readString(DOCUMENTATION).replaceAll("\\s*///\\s*", " ");
    assertThat(checks).allSatisfy(check -> assertThat(text).containsOnlyOnce(check.mention));
    var order =
        Stream.of(checks)
            .sorted(Comparator.comparingInt(each -> text.indexOf(each.mention)))
            .toList();
    for (int first = 0; first < order.size(); first++) {
      var failed = order.subList(first, order.size());
      assertThatThrownBy(() -> call.run(failed), "a call that fails %s", failed)
          .hasMessageContaining(failed.getFirst().error);
    }
  }

  private static LiveServer open(Path directory, boolean requireAuth) {
    var auth = new AuthOptions(4, AuthOptions.DEFAULT.sessionTtl(), null, Map.of(), requireAuth);
    var quota = BackgroundLimits.builder().quotaBytes(QUOTA_BYTES).build();
    var node = NodeConfig.DEFAULT.toBuilder().background(quota).build();
    return LiveServer.open(directory, node, config -> config.auth(auth));
  }

  /// Creates the keyspace `closed`, enables authentication, and returns the token of root.
  private static String setUp(Channel member) {
    var closed = KeyspaceSettings.newBuilder().setClosed(true);
    var auth = AuthGrpc.newBlockingStub(member);
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    var token = auth.authenticate(login).getToken();
    var _ =
        KeyspacesGrpc.newBlockingStub(with("token", token, member))
            .create(
                CreateKeyspaceRequest.newBuilder().setName("closed").setSettings(closed).build());
    return token;
  }

  private void put(LiveServer server, String token, List<Check> failed) {
    var channel = connect(server.port(), failed.contains(Check.HEADERS) ? "h".repeat(3000) : "h");
    if (failed.contains(Check.KEYSPACE)) {
      channel = with("concord-keyspace", "unknown", channel);
    } else if (failed.contains(Check.TENANT)) {
      channel = with("concord-keyspace", "closed", channel);
    } else {
      channel = with("token", failed.contains(Check.CALLER) ? "invalid" : token, channel);
    }
    var put = PutRequest.newBuilder();
    if (!failed.contains(Check.ARGUMENTS)) {
      put.setKey(ByteString.copyFromUtf8("k"));
    }
    if (failed.contains(Check.QUOTA)) {
      put.setValue(ByteString.copyFrom(new byte[QUOTA_BYTES]));
    }
    send(channel, KVGrpc.getPutMethod(), put.build(), failed);
  }

  private void addMember(List<Check> failed) throws IOException {
    var server = NettyServerBuilder.forPort(0).addService(clusterService(failed)).build().start();
    try {
      var channel = with("hasleader", "true", connect(server.getPort(), "h"));
      send(
          channel, ClusterGrpc.getMemberAddMethod(), MemberAddRequest.getDefaultInstance(), failed);
    } finally {
      server.shutdownNow();
    }
  }

  /// A service without a node, since no member can fail each subset of these checks.
  private static ServerServiceDefinition clusterService(List<Check> failed) {
    var memory = new KeyspaceMemory(MemoryBudget.ofHeap(128 << 20), "default");
    if (failed.contains(Check.MEMORY)) {
      var account = memory.of(EtcdMethods.MEMBER_ADD);
      account.open().charge(account.limitBytes());
    }
    var type = failed.contains(Check.MEMBER_TYPE) ? MemberType.WITNESS : MemberType.VOTER;
    return new ServiceBuilder(
            ClusterGrpc.SERVICE_NAME,
            new LeaderRule(observer -> observer.accept(!failed.contains(Check.LEADER))),
            new MemberTypeRule(observer -> observer.accept(type)),
            new PermissionRule(
                observer -> observer.accept(failed.contains(Check.METHOD_PERMISSION)),
                (_, reply, _) -> reply.failed(new ConcordException(ErrorCode.PERMISSION_DENIED))),
            null,
            memory,
            new SlowCalls(SlowCallRules.DEFAULT, CallObserver.NONE, CallTracer.OFF),
            RequestLimits.DEFAULT.receiveBytes())
        .unary(EtcdMethods.MEMBER_ADD, (_, call) -> call.fail(ErrorCode.KEY_EMPTY))
        .build();
  }

  private static void send(
      Channel channel, MethodDescriptor<?, ?> method, Message request, List<Check> failed) {
    var bytes =
        request.toByteString().concat(failed.contains(Check.MESSAGE) ? GARBAGE : ByteString.EMPTY);
    var raw = method.toBuilder(new RawMessages(), method.getResponseMarshaller()).build();
    var _ = ClientCalls.blockingUnaryCall(channel, raw, CallOptions.DEFAULT, bytes);
  }

  private static final class RawMessages implements MethodDescriptor.Marshaller<ByteString> {
    @Override
    public InputStream stream(ByteString message) {
      return message.newInput();
    }

    @Override
    public ByteString parse(InputStream stream) {
      throw new UnsupportedOperationException("a client parses no request");
    }
  }

  private Channel connect(int port, String host) {
    channels.add(
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .overrideAuthority(host)
            .usePlaintext()
            .build());
    return channels.getLast();
  }

  private static Channel with(String header, String value, Channel channel) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
