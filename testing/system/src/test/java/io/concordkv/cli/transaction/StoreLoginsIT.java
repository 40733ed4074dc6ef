package io.concordkv.cli.transaction;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.internal.transaction.StoreTransactions;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.IdentifyRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.Write;
import io.concordkv.tls.context.TlsContext;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Each call of `Store` admits exactly the callers that may put a key, with each way to log in, in
/// each kind of keyspace, and through a member with and without its replica.
final class StoreLoginsIT {
  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of("store-logins", 2, "--bcrypt-cost=4", "--balancing=off").withTls().withUsers();

  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final KeyRange RANGE = KeyRange.newBuilder().setKey(KEY).build();
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();

  private static final Set<Status.Code> DENIALS =
      Set.of(
          Status.Code.PERMISSION_DENIED, Status.Code.UNAUTHENTICATED, Status.Code.INVALID_ARGUMENT);

  private static final Map<String, ManagedChannel> CHANNELS = new HashMap<>();

  /// @param certificate the common name of the client's certificate
  /// @param user logs in at the selected keyspace with a password; empty: no login
  /// @param proxied whether the call has the mark of a proxy, whose certificate proves no user
  private record Login(String certificate, String user, boolean proxied) {}

  private static final Map<String, Login> LOGINS =
      Map.of(
          "nobody", new Login("client", "", false),
          "root-certificate", new Login("root", "", false),
          "root-proxy", new Login("root", "", true),
          "root-password", new Login("client", "root", false),
          "ann-certificate", new Login("ann", "", false),
          "ann-password", new Login("client", "ann", false),
          "bound-certificate", new Login("apiserver", "", false));

  private static final Map<String, Consumer<StoreGrpc.StoreBlockingStub>> CALLS =
      Map.of(
          "Read",
          store -> store.read(ReadRequest.newBuilder().addRanges(RANGE).setLock(true).build()),
          "Snapshot",
          store ->
              store.snapshot(
                  SnapshotReadRequest.newBuilder()
                      .setRange(RangeRequest.newBuilder().setKey(KEY))
                      .build()),
          "Commit",
          store ->
              store.commit(
                  CommitRequest.newBuilder()
                      .addWrites(Write.newBuilder().setPut(PUT))
                      .setIdempotencyKey(StoreTransactions.newKey())
                      .build()),
          "KeyedCommit",
          store -> {
            var headers = new Metadata();
            headers.put(
                Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER),
                "one key for all callers");
            store
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .keyedCommit(
                    CommitRequest.newBuilder().addWrites(Write.newBuilder().setPut(PUT)).build());
          },
          "Watch",
          store -> {
            try (var call = Context.current().withCancellation()) {
              call.run(
                  () -> store.watch(WatchRangeRequest.newBuilder().setRange(RANGE).build()).next());
            }
          },
          "Watches",
          store ->
              watch(
                  store,
                  WatchesRequest.newBuilder()
                      .setRange(WatchRangeRequest.newBuilder().setRange(RANGE))),
          "Watches of keys",
          store ->
              watch(
                  store,
                  WatchesRequest.newBuilder().setKeys(WatchCreateRequest.newBuilder().setKey(KEY))),
          "Lock",
          store -> {
            var locked =
                store.lock(LockRequest.newBuilder().addRanges(RANGE).addReads(RANGE).build());
            assertThat(locked.getResultsList()).hasSize(1);
            store.release(ReleaseRequest.newBuilder().setRank(locked.getRank()).build());
          });

  private static void watch(StoreGrpc.StoreBlockingStub store, WatchesRequest.Builder request) {
    var stream = StoreGrpc.newBlockingV2Stub(store.getChannel()).watches();
    try {
      stream.write(request.build());
      var first = stream.read();
      if (first.hasEnd()) {
        throw Status.fromCodeValue(first.getEnd().getCode()).asRuntimeException();
      } else if (first.getKeys().getCanceled()) {
        throw Status.PERMISSION_DENIED.asRuntimeException();
      }
    } catch (StatusException refused) {
      throw refused.getStatus().asRuntimeException();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    } finally {
      stream.cancel("the test has its outcome", null);
    }
  }

  @BeforeAll
  static void createKeyspaces() {
    NODES.ok("keyspace alter default --transactions");
    NODES.ok("keyspace create closed --transactions --replicas=1");
    NODES.ok("keyspace create sharded --shards=2 --replicas=1");
    NODES.ok("tenant create tenant --certificate-name=apiserver --replicas=1");
    NODES.ok("keyspace alter tenant --transactions");
    NODES.client().keyspaces().resetRoot("tenant", TestCluster.PASSWORD);
    NODES.ok("user add ann:" + TestCluster.PASSWORD);
    NODES.ok("role add writer");
    NODES.ok("user grant-role ann writer");
    NODES.ok("role grant-permission writer readwrite key");
    NODES.ok("--keyspace=sharded role grant-permission writer readwrite key");
  }

  @AfterAll
  static void closeChannels() {
    CHANNELS.values().forEach(ManagedChannel::shutdownNow);
  }

  /// `Lock` includes `Release`. `Identify` has a test of its own, and only root lists transactions.
  @Test
  void each_method_has_a_case() {
    var covered = new ArrayList<>(CALLS.keySet());
    covered.remove("Watches of keys");
    covered.addAll(List.of("Release", "Identify", "ListTransactions"));
    assertThat(StoreGrpc.getServiceDescriptor().getMethods())
        .extracting(MethodDescriptor::getBareMethodName)
        .containsExactlyInAnyOrderElementsOf(covered);
  }

  @ParameterizedTest
  @CsvSource({
    "default, ann-certificate ann-password root-certificate root-password",
    "sharded, ann-certificate ann-password root-certificate root-password",
    "closed, root-certificate root-password",
    "tenant, bound-certificate root-password"
  })
  void each_call_admits_the_callers_of_a_put(String keyspace, String admitted) {
    var calls = new TreeMap<String, Consumer<Channel>>();
    calls.put("Put", channel -> KVGrpc.newBlockingStub(channel).put(PUT));
    CALLS.forEach((name, call) ->
        calls.put(name, channel -> call.accept(StoreGrpc.newBlockingStub(channel))));
    var expected = new TreeMap<String, String>();
    var found = new TreeMap<String, String>();
    for (int member = 0; member < NODES.size(); member++) {
      var callers = new TreeMap<String, Channel>();
      for (var login : LOGINS.entrySet()) {
        callers.put(login.getKey(), caller(member, keyspace, login.getValue()));
      }
      for (var call : calls.entrySet()) {
        var names = new TreeSet<>(callers.keySet());
        names.removeIf(name -> !isAdmitted(() -> call.getValue().accept(callers.get(name))));
        found.put(call.getKey() + " at " + member, String.join(" ", names));
        expected.put(call.getKey() + " at " + member, admitted);
      }
    }
    assertThat(found).isEqualTo(expected);
  }

  @Test
  void a_certificate_of_the_cluster_is_no_user_of_a_tenant() {
    for (int member = 0; member < NODES.size(); member++) {
      for (var selected : List.of("default", "closed", "tenant")) {
        var store =
            StoreGrpc.newBlockingStub(
                caller(member, selected, requireNonNull(LOGINS.get("root-certificate"))));
        var read = ReadRequest.newBuilder().addRanges(RANGE.toBuilder().setKeyspace("tenant"));
        assertThat(isAdmitted(() -> store.read(read.build()))).as(selected).isFalse();
        assertThat(isAdmitted(() -> store.identify(IdentifyRequest.getDefaultInstance())))
            .as(selected)
            .isEqualTo(!selected.equals("tenant"));
      }
    }
  }

  private static boolean isAdmitted(Runnable call) {
    try {
      call.run();
      return true;
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).as(e.getMessage()).isIn(DENIALS);
      return false;
    }
  }

  /// A rejected login leaves the caller without a token.
  private static Channel caller(int member, String keyspace, Login login) {
    var headers = new Metadata();
    headers.put(header("concord-keyspace"), keyspace);
    if (login.proxied) {
      headers.put(header("grpcgateway-accept"), "");
    }
    var channel =
        ClientInterceptors.intercept(
            CHANNELS.computeIfAbsent(member + login.certificate, _ -> connect(member, login)),
            MetadataUtils.newAttachHeadersInterceptor(headers));
    if (!login.user.isEmpty()) {
      var request =
          AuthenticateRequest.newBuilder().setName(login.user).setPassword(TestCluster.PASSWORD);
      var _ =
          isAdmitted(() ->
              headers.put(
                  header("token"),
                  AuthGrpc.newBlockingStub(channel).authenticate(request.build()).getToken()));
    }
    return channel;
  }

  private static ManagedChannel connect(int member, Login login) {
    var settings = NODES.certificates().settingsOf(login.certificate);
    return NettyChannelBuilder.forAddress("127.0.0.1", NODES.clientPort(member))
        .sslContext(TlsContext.client(settings, "127.0.0.1", true, _ -> {}))
        .build();
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
