package io.concordkv.cli.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.Write;
import io.concordkv.testkit.Repetitions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// No call ends a member with a small heap, or stops its other keyspaces.
final class WorstCallsIT {
  private static final int AT_ONCE = 10;

  @Test
  void answers_and_watches_over_shards_wait_or_are_refused_with_the_name_of_the_limit() {
    try (var members = new SmallMembers("small-member", 1);
        var calls = members.connect()) {
      members.create("sharded", 16);
      members.fill("sharded", true);
      var scan = ReadRequest.newBuilder().addRanges(WorstCalls.all()).build();
      var copies = Collections.nCopies(1000, WorstCalls.large());
      for (var read : List.of(scan, ReadRequest.newBuilder().addAllRanges(copies).build())) {
        assertThat(calls.run("sharded", StoreGrpc.getReadMethod(), read).text())
            .contains("allowed by the limit for answers");
      }
      var first = WorstCalls.everything().setLimit(1).build();
      assertThat(calls.run("sharded", KVGrpc.getRangeMethod(), first).bytes()).isPositive();
      assertThat(calls.run(16, "sharded", KVGrpc.getRangeMethod(), List.of(SmallMembers.FITTING)))
          .allSatisfy(each -> assertThat(each.bytes()).as(each.text()).isGreaterThan(12_000_000));

      var watches = Collections.nCopies(4000, WorstCalls.watch(WorstCalls.text("quiet/"), 0));
      var watched = calls.run(1, "sharded", WatchGrpc.getWatchMethod(), watches).getFirst();
      assertThat(watched.answers()).as(watched.text()).isEqualTo(watches.size());
      var more = WatchRangeRequest.newBuilder().setRange(WorstCalls.all()).build();
      assertThat(calls.run("sharded", StoreGrpc.getWatchMethod(), more).text())
          .startsWith("etcdserver: too many requests")
          .contains("the limit for watches");
      refusesLongKeys(calls, "default");
      refusesLongKeys(calls, "sharded");
      members.stillServes();
    }
  }

  /// The limit is about 200 KB here. The zeros are below it, but take twice their length.
  private static void refusesLongKeys(RawCalls calls, String keyspace) {
    var zeros = ByteString.copyFrom(new byte[150_000]);
    for (var key : List.of(WorstCalls.text("k".repeat(300_000)), zeros)) {
      var put = PutRequest.newBuilder().setKey(key).build();
      var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
      var commit =
          CommitRequest.newBuilder()
              .setIdempotencyKey(ByteString.copyFrom(new byte[16]))
              .addWrites(Write.newBuilder().setPut(put));
      assertThat(
              List.of(
                  calls.run(keyspace, KVGrpc.getPutMethod(), put),
                  calls.run(keyspace, KVGrpc.getTxnMethod(), txn.build()),
                  calls.run(keyspace, StoreGrpc.getCommitMethod(), commit.build())))
          .allSatisfy(each -> {
            assertThat(each.code()).as(each.text()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(each.text()).contains("the limit for the length of a key", "takes 300000");
          });
    }
    var fitting = PutRequest.newBuilder().setKey(WorstCalls.text("k".repeat(150_000))).build();
    assertThat(calls.run(keyspace, KVGrpc.getPutMethod(), fitting).code())
        .isEqualTo(Status.Code.OK);
  }

  /// Of two members, each has half of the shards, and one of the etcd keyspaces. So the first one
  /// also passes calls on.
  @Tag("long")
  @Test
  void members_survive_the_worst_calls_of_all_methods() {
    try (var members = new SmallMembers("small-members", 2)) {
      var keyspaces = List.of("one", "two", "sharded");
      for (var keyspace : keyspaces) {
        members.create(keyspace, keyspace.equals("sharded") ? 16 : 0);
        members.fill(keyspace, keyspace.equals("sharded"));
      }
      for (var method : Repetitions.sample(24, WorstCalls.methods())) {
        var shapes =
            WorstCalls.shapes(method).stream()
                .map(shape -> new WorstCalls.Call(List.of(shape), 0))
                .toList();
        var name = WorstCalls.name(method);
        boolean wholeCluster = name.matches("(Cluster|Members|Placement|Snapshots|Keyspaces)/.*");
        for (var keyspace : wholeCluster ? List.of("default") : keyspaces) {
          for (var call : WorstCalls.of(name)) {
            send(members, keyspace, method, call, true);
          }
          if (!keyspace.equals("two")) {
            shapes.forEach(call -> send(members, keyspace, method, call, false));
          }
        }
      }
    }
  }

  private static void send(
      SmallMembers members,
      String keyspace,
      MethodDescriptor<?, ?> method,
      WorstCalls.Call call,
      boolean valid) {
    try (var calls = members.connect()) {
      var outcomes = new ArrayList<RawCalls.Outcome>();
      if (valid && !call.waits()) {
        outcomes.addAll(calls.run(1, keyspace, method, call.requests()));
      }
      outcomes.addAll(calls.run(call.waits() ? 0 : AT_ONCE, keyspace, method, call.requests()));
      assertThat(outcomes)
          .as("%s in %s: %s", method.getFullMethodName(), keyspace, outcomes)
          .extracting(RawCalls.Outcome::code)
          .doesNotContain(Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);
      for (int i = 0; i < call.unread(); i++) {
        var _ = calls.start(keyspace, method, call.requests(), false);
      }
      // Its response comes when the member has seen the earlier calls of the connection.
      var _ =
          calls.run(
              "default", HealthGrpc.getCheckMethod(), HealthCheckRequest.getDefaultInstance());
      members.stillServes();
    }
  }
}
