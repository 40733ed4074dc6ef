package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Alarm;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Members that compare their data.
final class MemberComparisonTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static TestNodes found(ComparisonRules rules) {
    var config = NodeConfig.DEFAULT;
    var nodes =
        TestNodes.found(
            3,
            config.toBuilder()
                .background(config.background().toBuilder().comparison(rules).build())
                .build());
    nodes.put(nodes.leader(), "a");
    nodes.put(nodes.leader(), "a");
    nodes.settle();
    return nodes;
  }

  /// Changes the last byte of the newest value, as a bug would.
  static void spoil(One one) {
    var engine = one.node().defaultShard().stateMachine().engine();
    var batch = new WriteBatch();
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      assertThat(cursor.next()).isTrue();
      var value = cursor.value().toArray();
      value[value.length - 1]++;
      batch.put(cursor.key().detached(), Bytes.wrap(value));
    }
    engine.write(batch);
  }

  private static List<Alarm> alarms(TestNodes nodes) {
    return nodes.leader().node().defaultShard().stateMachine().notices().alarms();
  }

  @Test
  void equal_members_raise_no_alarm() {
    var nodes = found(new ComparisonRules(true, MINUTE, MINUTE));
    for (int i = 0; i < 5; i++) {
      nodes.put(nodes.leader(), "b" + i);
      var leader = nodes.leader().node();
      long revision = leader.defaultShard().stateMachine().store().revision();
      nodes.<Result>ask(reply -> leader.defaultShard().compact(revision, false, reply));
      nodes.simulation.runFor(MINUTE);
    }
    assertThat(alarms(nodes)).isEmpty();
  }

  private static KeyspaceHash hash(TestNodes nodes, String name, long revision) {
    return nodes.ask(reply -> nodes.one(name).node().defaultShard().hashKeyspace(revision, reply));
  }

  @Test
  void a_compaction_keeps_the_hash_at_its_revision_on_all_members() {
    var nodes = found(new ComparisonRules(false, MINUTE, MINUTE));
    var leader = nodes.leader().node();
    var before = new ArrayList<KeyspaceHash>();
    for (long revision : List.of(3L, 5L)) {
      nodes.put(nodes.leader(), "a");
      nodes.put(nodes.leader(), "a");
      before.add(hash(nodes, nodes.name(nodes.leader()), revision));
      nodes.<Result>ask(reply -> leader.defaultShard().compact(revision, true, reply));
    }
    nodes.settle();
    for (var name : List.of("n0", "n1", "n2")) {
      assertThat(List.of(hash(nodes, name, 3), hash(nodes, name, 5))).isEqualTo(before);
    }
    nodes.simulation.runFor(MINUTE.multipliedBy(2));
    assertThat(alarms(nodes)).isEmpty();
  }

  /// Members compare hashes with equal compact revisions, and one may lack the latest compaction.
  @Test
  void a_hash_without_the_compacted_versions_names_their_compaction() {
    var nodes = found(new ComparisonRules(false, Duration.ZERO, Duration.ZERO));
    var leader = nodes.leader().node();
    var store = leader.defaultShard().stateMachine().store();
    var before = store.hash(3).get();
    nodes.<Result>ask(reply -> leader.defaultShard().compact(3, false, reply));
    var after = store.hash(3).get();

    assertThat(after.hash()).isNotEqualTo(before.hash());
    assertThat(after.compactRevision()).isEqualTo(3).isNotEqualTo(before.compactRevision());
  }

  @Test
  void the_leader_finds_a_member_with_other_data() {
    var nodes = found(new ComparisonRules(false, MINUTE, Duration.ZERO));
    var follower = nodes.follower();
    spoil(follower);
    nodes.simulation.runFor(MINUTE.multipliedBy(2));

    assertThat(alarms(nodes)).containsExactly(new Alarm(follower.node().id(), Alarm.CORRUPT));
  }

  @Test
  void a_leader_with_other_data_than_the_rest_is_found() {
    var nodes = found(new ComparisonRules(false, MINUTE, Duration.ZERO));
    var leader = nodes.leader();
    spoil(leader);
    nodes.simulation.runFor(MINUTE.multipliedBy(2));

    assertThat(alarms(nodes)).containsExactly(new Alarm(leader.node().id(), Alarm.CORRUPT));
  }

  @Test
  void a_compaction_starts_a_comparison() {
    var nodes = found(new ComparisonRules(false, Duration.ZERO, MINUTE));
    var follower = nodes.follower();
    spoil(follower);
    nodes.simulation.runFor(MINUTE.multipliedBy(2));
    assertThat(alarms(nodes)).isEmpty();

    var leader = nodes.leader().node();
    nodes.<Result>ask(reply -> leader.defaultShard().compact(3, false, reply));
    nodes.simulation.runFor(MINUTE.multipliedBy(2));

    assertThat(alarms(nodes)).containsExactly(new Alarm(follower.node().id(), Alarm.CORRUPT));
  }

  @Test
  void without_a_majority_the_alarm_is_about_the_cluster() {
    var nodes = found(new ComparisonRules(false, MINUTE, Duration.ZERO));
    spoil(nodes.follower());
    spoil(nodes.leader());
    spoil(nodes.leader());
    nodes.simulation.runFor(MINUTE.multipliedBy(2));

    assertThat(alarms(nodes)).containsExactly(new Alarm(0, Alarm.CORRUPT));
  }
}
