package io.concordkv.cli.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Calls the methods of a [Place] with too few rights. The user `reader` may read the keys that
/// begin with `rights/`, `writer` may write them, and `other` has both rights for other keys.
final class MethodPermissions implements AutoCloseable {
  private static final Path METHODS =
      Path.of(System.getProperty("concord.root", "../.."), "server/src/test/resources/methods.txt");
  private static final Map<String, String> GRANTS =
      Map.of("reader", "read rights/", "writer", "write rights/", "other", "readwrite other/");
  private static final String ONE = "key: 'rights/{x}a'";
  private static final String ALL = "key: 'rights/' range_end: 'rights0'";

  /// It begins with the keys of `other`.
  private static final String WIDER = "key: 'other/' range_end: 'rights0'";

  private static final AtomicLong COMMITS = new AtomicLong();

  private final Place place;
  private final ManagedChannel channel;
  private final Map<String, Channel> users = new TreeMap<>();
  private final Channel ann;

  MethodPermissions(TestCluster cluster, Place place, PlaceCalls calls) {
    this.place = place;
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.clientPort(calls.member()))
            .usePlaintext()
            .build();
    var nobody = with("concord-keyspace", place.keyspace, channel);
    users.put("nobody", nobody);
    GRANTS.forEach((kind, grant) -> {
      var name = kind + "-" + place.keyspace;
      for (var line :
          List.of(
              "user add %s:%s".formatted(name, place.password()),
              "role add " + name,
              "user grant-role %s %s".formatted(name, name))) {
        (place.hasOwnUsers ? calls.asRoot(line) : calls.asOperator(line)).succeeded();
      }
      calls.asRoot("role grant-permission %s --prefix %s".formatted(name, grant)).succeeded();
      users.put(kind, login(name, nobody));
    });
    ann = login("ann", nobody);
  }

  private Channel login(String user, Channel to) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(place.password());
    return with("token", AuthGrpc.newBlockingStub(to).authenticate(request.build()).getToken(), to);
  }

  private static Channel with(String name, String value, Channel to) {
    var header = new Metadata();
    header.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(to, MetadataUtils.newAttachHeadersInterceptor(header));
  }

  /// Returns the first response, or the status of a failure.
  private static <Q, A> String send(Channel to, MethodDescriptor<Q, A> method, Q request) {
    return Eventually.until(
        () -> attempt(to, method, request), outcome -> !outcome.startsWith("UNAVAILABLE"));
  }

  private static <Q, A> String attempt(Channel to, MethodDescriptor<Q, A> method, Q request) {
    var call = to.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
    var first = new CompletableFuture<String>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A response) {
            first.complete("OK " + response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            first.complete(status.getCode() + " " + status.getDescription());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    var outcome = first.join();
    call.cancel("the test has its outcome", null);
    return outcome;
  }

  private static boolean isRefusal(String outcome) {
    return outcome.contains("permission denied") || outcome.contains("user name is empty");
  }

  /// Sends a request as each user, and expects that exactly `permitted` get a response.
  ///
  /// @param text the request in the text format of Protocol Buffers
  private <Q extends Message, A> void check(
      MethodDescriptor<Q, A> method, String text, String... permitted) {
    var empty = method.parseRequest(InputStream.nullInputStream());
    var builder = empty.toBuilder();
    try {
      TextFormat.merge(text, builder);
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(text, e);
    }
    var request = method.parseRequest(builder.build().toByteString().newInput());
    users.forEach((name, user) -> {
      var outcome = send(user, method, request);
      assertThat(
              List.of(permitted).contains(name)
                  ? outcome.startsWith("OK") && !isRefusal(outcome)
                  : isRefusal(outcome))
          .as("%s {%s} as %s: %s", method.getFullMethodName(), text, name, outcome)
          .isTrue();
      if (!name.equals("reader")) {
        assertThat(outcome).as("data for %s", name).doesNotContain("results {", "kvs {");
      }
    });
  }

  void checkKeys() {
    for (var keys : List.of(ONE, ALL, WIDER)) {
      var readers = keys.equals(WIDER) ? new String[0] : new String[] {"reader"};
      var writers = keys.equals(WIDER) ? new String[0] : new String[] {"writer"};
      for (var option : List.of("", " serializable: true", " count_only: true")) {
        check(KVGrpc.getRangeMethod(), keys + option, readers);
      }
      check(KVGrpc.getRangeStreamMethod(), keys, readers);
      check(WatchGrpc.getWatchMethod(), "create_request {" + keys + "}", readers);
      check(StoreGrpc.getReadMethod(), "ranges {" + keys + "}", readers);
      check(StoreGrpc.getWatchMethod(), "range {" + keys + "}", readers);
      check(StoreGrpc.getWatchesMethod(), "range {range {" + keys + "}}", readers);
      check(StoreGrpc.getWatchesMethod(), "keys {" + keys + "}", readers);
      check(KVGrpc.getDeleteRangeMethod(), keys, writers);
      check(KVGrpc.getDeleteRangeMethod(), keys + " prev_kv: true");
      check(StoreGrpc.getCommitMethod(), commit("writes {delete_range {" + keys + "}}"), writers);
    }
    check(KVGrpc.getPutMethod(), ONE, "writer");
    check(KVGrpc.getPutMethod(), ONE + " prev_kv: true");
    check(KVGrpc.getTxnMethod(), "compare {" + ONE + "}", "reader");
    for (var branch : List.of("success", "failure", "success {request_txn {failure")) {
      var end = branch.contains("{") ? "}}}}" : "}}";
      check(KVGrpc.getTxnMethod(), branch + " {request_range {" + ONE + end, "reader");
      check(KVGrpc.getTxnMethod(), branch + " {request_put {" + ONE + end, "writer");
    }
    var put = " writes {put {" + ONE + "}}";
    var condition = "conditions {compare {" + ONE + "}}";
    check(StoreGrpc.getCommitMethod(), commit(put), "writer");
    check(StoreGrpc.getCommitMethod(), commit(condition), "reader");
    check(StoreGrpc.getCommitMethod(), commit(condition + put));
    check(StoreGrpc.getCommitMethod(), commit("writes {add {key: 'rights/sum' delta: 1}}"));
    check(StoreGrpc.getLockMethod(), "ranges {key: 'rights/shared'}", "reader");
    check(
        StoreGrpc.getLockMethod(),
        "ranges {key: 'rights/own'} exclusive: true reads {key: 'rights/own'}",
        "writer");
    check(InspectionGrpc.getKeyHistoryMethod(), ONE, "reader");
    var usage = InspectionGrpc.getScanUsageMethod();
    check(usage, "prefix: 'rights/'", "reader");
    check(usage, "prefix: 'right'");
  }

  private static String commit(String parts) {
    return "idempotency_key: 'rights%010d' %s".formatted(COMMITS.incrementAndGet(), parts);
  }

  /// In the sharded keyspace, the lease has keys in several shards.
  void checkLeasesAndLocks() {
    var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    long lease = LeaseGrpc.newBlockingStub(ann).leaseGrant(grant).getID();
    for (int i = 0; i < 16; i++) {
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("rights/" + i));
      var _ = KVGrpc.newBlockingStub(ann).put(put.setLease(lease).build());
    }
    check(LeaseGrpc.getLeaseKeepAliveMethod(), "ID: " + lease, "writer");
    check(KVGrpc.getPutMethod(), ONE + " lease: " + lease, "writer");
    // A sharded keyspace admits calls for leases only with a permission to write.
    var readers = place == Place.SHARDED ? new String[0] : new String[] {"reader"};
    check(LeaseGrpc.getLeaseTimeToLiveMethod(), "ID: " + lease + " keys: true", readers);
    if (place != Place.SHARDED) {
      var leader = "leader {name: 'rights/e' key: 'rights/e/1' rev: 1}";
      check(LockGrpc.getLockMethod(), "name: 'rights/l' lease: " + lease);
      check(LockGrpc.getUnlockMethod(), ONE, "writer");
      check(ElectionGrpc.getCampaignMethod(), "name: 'rights/e' lease: " + lease);
      check(ElectionGrpc.getProclaimMethod(), leader);
      check(ElectionGrpc.getResignMethod(), leader);
    }
    check(LeaseGrpc.getLeaseRevokeMethod(), "ID: " + lease, "writer");
  }

  /// `ann` may read and write all keys. The methods come from their reviewed descriptions.
  void checkAdministration() throws IOException {
    var empty = KVGrpc.getPutMethod().toBuilder();
    int refused = 0;
    for (var line : Files.readAllLines(METHODS)) {
      var columns = List.of(line.split(" +", -1));
      if (columns.contains("ROOT") || columns.contains("LATEST_ROOT")) {
        var method = empty.setFullMethodName(columns.getFirst()).build();
        var outcome = send(ann, method, PutRequest.getDefaultInstance());
        if (isRefusal(outcome)) {
          refused++;
        } else {
          // A tenant serves no calls for the cluster, and a new member needs a URL first.
          assertThat(outcome)
              .as(line)
              .containsAnyOf("concerns the whole", "invalid auth token", "URLs are invalid");
        }
      }
    }
    assertThat(refused).isPositive();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
