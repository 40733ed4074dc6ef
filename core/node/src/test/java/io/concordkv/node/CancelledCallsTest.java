package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Callers that end their calls before the response.
final class CancelledCallsTest {
  private static final Duration PAUSE = Duration.ofSeconds(3);
  private static final Span KEY = Span.of(Bytes.of("ghost"));

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private final List<Caller<?>> callers = new ArrayList<>();

  /// A call that can be ended.
  private static final class Caller<T> implements Reply<T> {
    private final List<ErrorCode> failures = new ArrayList<>();
    private int answers;
    private boolean cancelled;
    private @Nullable Runnable task;

    @Override
    public void done(T answer) {
      answers++;
    }

    @Override
    public void failed(ConcordException error) {
      failures.add(error.code());
    }

    @Override
    public boolean cancelled() {
      return cancelled;
    }

    @Override
    public void whenCancelled(Runnable task) {
      this.task = task;
    }

    void cancel() {
      cancelled = true;
      if (task != null) {
        task.run();
      }
    }
  }

  private <T> Caller<T> caller() {
    var caller = new Caller<T>();
    callers.add(caller);
    return caller;
  }

  private static Operation.Put put() {
    return new Operation.Put(Bytes.of("ghost"), Bytes.of("1"), 0, false, false, false);
  }

  /// Every kind of request that waits for a leader.
  private void everyRequest(Node node) {
    var commit = new Operation.GuardedCommit(List.of(), List.of(put()), List.of());
    var question =
        new Operation.GuardedCommit(
            List.of(), List.of(new Operation.Range(RangeQuery.of(KEY))), List.of());
    var members = node.defaultShard().membership();
    long other =
        node.defaultShard().stateMachine().members().stream()
            .mapToLong(Member::id)
            .filter(id -> id != node.id())
            .findFirst()
            .orElseThrow();
    node.defaultShard().write(put(), caller());
    node.defaultShard().write(new Operation.DeleteRange(KEY, false), caller());
    node.defaultShard().write(commit, caller());
    node.defaultShard().write(question, caller());
    node.defaultShard().write(new Mutation.RevokeLease(7), caller());
    node.defaultShard().grantLease(8, 60, caller());
    node.defaultShard().compact(2, false, caller());
    node.defaultShard().compact(3, true, caller());
    node.defaultShard().range(RangeQuery.of(KEY), false, caller());
    node.defaultShard().keepAlive(7, caller());
    node.defaultShard().timeToLive(7, true, caller());
    members.list(true, caller());
    members.add(List.of(TestNodes.url("n9")), MemberType.LEARNER, caller());
    members.remove(other, caller());
    members.promote(other, caller());
    members.update(other, List.of(TestNodes.url("n8")), caller());
  }

  /// Leaves one member without a leader for a while.
  private TestNodes.One alone() {
    var left = nodes.follower();
    for (var name : List.of("n0", "n1", "n2")) {
      if (nodes.one(name) != left) {
        nodes.pause(name, PAUSE);
      }
    }
    nodes.until("nobody leads", () -> left.node().defaultShard().replica().status().leader() == 0);
    nodes.simulation.runFor(Duration.ofMillis(1));
    return left;
  }

  @Test
  void a_call_that_ends_before_there_is_a_leader_changes_nothing() {
    nodes.put(nodes.leader(), "a");
    nodes.put(nodes.leader(), "b");
    nodes.put(nodes.leader(), "c");
    nodes.leader().node().defaultShard().grantLease(7, 600, caller());
    nodes.until("the lease is granted", () -> callers.removeIf(each -> each.answers > 0));
    var left = alone();
    long revision = left.node().defaultShard().stateMachine().store().revision();
    var members = left.node().defaultShard().stateMachine().members();
    everyRequest(left.node());
    nodes.simulation.runFor(Duration.ofMillis(300));
    assertThat(left.node().defaultShard().backlog().writes()).isGreaterThan(8);

    callers.forEach(Caller::cancel);
    nodes.simulation.runFor(Duration.ofMillis(1));
    assertThat(callers)
        .allSatisfy(each -> {
          assertThat(each.failures).containsExactly(ErrorCode.CANCELED);
          assertThat(each.answers).isZero();
        });
    assertThat(left.node().defaultShard().backlog().unsent()).isZero();
    assertThat(left.node().defaultShard().backlog().reads()).isZero();
    assertThat(left.node().defaultShard().backlog().questions()).isZero();

    nodes.leader();
    nodes.simulation.runFor(PAUSE.multipliedBy(2));
    var store = left.node().defaultShard().stateMachine().store();
    assertThat(store.revision()).isEqualTo(revision);
    assertThat(store.compactRevision()).isLessThan(2);
    assertThat(store.leases()).extracting(lease -> lease.id()).containsExactly(7L);
    assertThat(left.node().defaultShard().stateMachine().members()).isEqualTo(members);
  }

  @Test
  void a_write_that_exceeds_the_quota_does_not_outlive_its_call() {
    var quota = BackgroundLimits.builder().quotaBytes(1).build();
    nodes = TestNodes.found(3, NodeConfig.builder().background(quota).build());
    var left = alone();
    left.node().defaultShard().write(put(), caller());
    nodes.simulation.runFor(Duration.ofMillis(300));
    var caller = callers.getFirst();
    assertThat(caller.failures).as("it waits for the alarm").isEmpty();

    caller.cancel();
    nodes.simulation.runFor(Duration.ofMillis(1));
    assertThat(caller.failures).containsExactly(ErrorCode.CANCELED);

    nodes.until(
        "the alarm is raised",
        () -> !left.node().defaultShard().stateMachine().notices().alarms().isEmpty());
    assertThat(caller.failures).hasSize(1);
  }

  @Test
  void a_cancelled_compaction_releases_its_place() {
    var leader = nodes.leader();
    for (int i = 0; i < 1000; i++) {
      nodes.put(leader, "key");
    }
    leader.node().defaultShard().compact(900, true, caller());
    nodes.until(
        "it begins", () -> leader.node().defaultShard().stateMachine().store().purgeStep() != null);
    var caller = callers.getFirst();
    assertThat(caller.failures).isEmpty();
    caller.cancel();
    nodes.until("the end of the call", () -> !caller.failures.isEmpty());
    // It has happened, so it does not count as cancelled.
    assertThat(caller.failures).containsExactly(ErrorCode.TIMEOUT);
    assertThat(leader.node().defaultShard().stateMachine().store().purgeStep()).isNotNull();

    nodes.until(
        "the end", () -> leader.node().defaultShard().stateMachine().store().purgeStep() == null);
    assertThat(caller.answers).isZero();
    assertThat(caller.failures).hasSize(1);
  }

  /// The loop may apply a write before it hears of the cancellation, and builds no response for it.
  @Test
  void a_write_whose_cancellation_is_still_on_its_way_gets_no_incomplete_result() {
    var cluster = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = cluster.leader();
    cluster.put(only, "a");
    var outcomes = new ArrayList<Object>();
    var put = new Operation.Put(Bytes.of("a"), Bytes.EMPTY, 0, true, false, false);
    var shard = only.node().defaultShard();
    long before = shard.replica().status().last().index();
    shard.write(
        put,
        new Reply<>() {
          @Override
          public void done(Answer<Result> answer) {
            outcomes.add(answer.value());
          }

          @Override
          public void failed(ConcordException error) {
            outcomes.add(error.code());
          }

          @Override
          public boolean cancelled() {
            return shard.replica().status().last().index() > before;
          }
        });
    cluster.until("it ends", () -> !outcomes.isEmpty());
    assertThat(outcomes).containsExactly(ErrorCode.TIMEOUT);
  }
}
