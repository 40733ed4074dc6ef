package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Alarm;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Alarms and the storage quota, on three members.
final class AlarmsTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");
  private static final long QUOTA = 100_000;
  private static final Bytes VALUE = Bytes.wrap(new byte[9_000]);

  private final TestNodes nodes =
      TestNodes.found(
          3,
          NodeConfig.builder()
              .background(BackgroundLimits.builder().quotaBytes(QUOTA).build())
              .build());

  private static Operation.Put put(String key) {
    return new Operation.Put(Bytes.of(key), VALUE, 0, false, false, false);
  }

  private Result write(One at, Mutation mutation) {
    return nodes.<Result>ask(reply -> at.node().defaultShard().write(mutation, reply));
  }

  private List<Alarm> alarms(One at) {
    return nodes.<List<Alarm>>ask(reply -> at.node().defaultShard().alarms().list(reply));
  }

  private static void refused(ErrorCode why, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ConcordException.class, refusal -> assertThat(refusal.code()).isEqualTo(why));
  }

  private void fill() {
    refused(
        ErrorCode.NO_SPACE,
        () -> {
          for (int i = 0; i < 100; i++) {
            write(nodes.leader(), put("same"));
          }
        });
  }

  private void restartAll() {
    NAMES.forEach(nodes::kill);
    NAMES.forEach(nodes::start);
    nodes.settle();
  }

  @Test
  void a_full_cluster_refuses_puts_until_it_is_compacted_and_the_alarm_is_ended() {
    fill();
    var alarm = new Alarm(nodes.leader().node().id(), Alarm.NO_SPACE);
    for (int round = 0; round < 2; round++) {
      for (var name : NAMES) {
        var one = nodes.one(name);
        assertThat(alarms(one)).containsExactly(alarm);
        refused(ErrorCode.NO_SPACE, () -> write(one, put("other")));
        refused(
            ErrorCode.NO_SPACE,
            () -> nodes.<Result>ask(reply -> one.node().defaultShard().grantLease(0, 60, reply)));
        write(one, new Operation.DeleteRange(Span.of(Bytes.of("nothing")), false));
      }
      restartAll();
    }

    var leader = nodes.leader();
    long revision = leader.node().defaultShard().stateMachine().store().revision();
    nodes.<Result>ask(reply -> leader.node().defaultShard().compact(revision, false, reply));
    refused(ErrorCode.NO_SPACE, () -> write(nodes.leader(), put("other")));
    assertThat(
            nodes.<List<Alarm>>ask(
                reply -> leader.node().defaultShard().alarms().end(alarm, reply)))
        .containsExactly(alarm);
    assertThat(
            nodes.<List<Alarm>>ask(
                reply -> leader.node().defaultShard().alarms().end(alarm, reply)))
        .isEmpty();

    // Each member refuses writes until it has applied the end of the alarm.
    NAMES.forEach(name -> assertThat(alarms(nodes.one(name))).isEmpty());
    NAMES.forEach(name -> write(nodes.one(name), put(name)));
    restartAll();
    NAMES.forEach(name -> write(nodes.one(name), put(name)));
    assertThat(alarms(nodes.leader())).isEmpty();
  }

  @Test
  void an_alarm_without_a_compaction_returns_with_the_next_put() {
    fill();
    var leader = nodes.leader();
    var alarm = alarms(leader).getFirst();
    nodes.<List<Alarm>>ask(reply -> leader.node().defaultShard().alarms().end(alarm, reply));
    nodes.settle();
    assertThat(alarms(leader)).isEmpty();

    refused(ErrorCode.NO_SPACE, () -> write(leader, put("same")));

    assertThat(alarms(leader)).containsExactly(alarm);
  }

  /// Members with a smaller quota than the one that accepts the writes.
  @Test
  void every_member_watches_its_own_quota() {
    var name = nodes.name(nodes.follower());
    nodes.kill(name);
    nodes.configs.put(
        name,
        NodeConfig.builder()
            .background(BackgroundLimits.builder().quotaBytes(QUOTA / 2).build())
            .build());
    var small = nodes.start(name);
    nodes.settle();
    for (int i = 0; i < 6; i++) {
      write(nodes.leader(), put("same"));
    }

    var notices = nodes.leader().node().defaultShard().stateMachine().notices();
    nodes.until("it raises the alarm", () -> !notices.alarms().isEmpty());

    assertThat(alarms(nodes.leader()))
        .containsExactly(new Alarm(small.node().id(), Alarm.NO_SPACE));
  }

  /// The follower proposes its puts before it knows the alarm.
  @Test
  void all_members_refuse_the_changes_behind_an_alarm_in_the_log() {
    var leader = nodes.leader();
    var follower = nodes.follower();
    var alarm = new Alarm(1, Alarm.CORRUPT);
    var codes = new ArrayList<ErrorCode>();
    leader.node().defaultShard().alarms().raise(alarm, Reply.from(_ -> {}, _ -> {}));
    for (int i = 0; i < 20; i++) {
      follower
          .node()
          .defaultShard()
          .write(
              put("late" + i),
              Reply.<Answer<Result>>from(_ -> {}, refusal -> codes.add(refusal.code())));
    }
    nodes.until("answers", () -> codes.size() == 20);

    assertThat(codes).containsOnly(ErrorCode.CORRUPT);
    NAMES.forEach(name -> assertThat(nodes.keys(nodes.one(name))).isZero());
    assertThat(
            nodes.<NodeStatus>ask(reply -> follower.node().defaultShard().status(reply)).alarms())
        .containsExactly(alarm);
  }

  @Test
  void a_new_member_gets_the_alarms_with_its_state() {
    fill();
    var leader = nodes.leader();
    nodes.add(leader, "n3", true);
    var learner = nodes.join("n3", leader);
    nodes.settle();

    assertThat(learner.node().defaultShard().stateMachine().notices().alarms())
        .isEqualTo(leader.node().defaultShard().stateMachine().notices().alarms())
        .isNotEmpty();
  }
}
