package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.RevisionAges;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Compactions that no client asks for, in virtual time.
final class AutoCompactionTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private static final Duration PERIOD = Duration.ofMinutes(1);

  private @Nullable TestNodes founded;

  private void found(HistoryRetention retention) {
    var defaults = NodeConfig.DEFAULT;
    founded =
        TestNodes.found(
            3,
            defaults.toBuilder()
                .background(defaults.background().toBuilder().retention(retention).build())
                .build());
  }

  private TestNodes nodes() {
    return Objects.requireNonNull(founded);
  }

  private long compacted(String name) {
    return nodes().one(name).node().defaultShard().stateMachine().store().compactRevision();
  }

  private void put(int times) {
    for (int i = 0; i < times; i++) {
      nodes().put(nodes().leader(), "key");
    }
  }

  private ShardStateMachine state() {
    return nodes().leader().node().defaultShard().stateMachine();
  }

  private long revision() {
    return state().store().revision();
  }

  private void run(Duration time) {
    nodes().simulation.runFor(time);
  }

  @Test
  void revisions_older_than_the_period_are_compacted_on_all_members() {
    found(new HistoryRetention.Period(Duration.ofMinutes(5)));
    put(10);
    long old = revision();
    run(Duration.ofMinutes(4));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
    run(Duration.ofMinutes(2));
    put(10);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == old);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == revision());
  }

  @Test
  void all_but_the_last_revisions_are_compacted() {
    found(HistoryRetention.Revisions.withDefaultInterval(15));
    put(10);
    run(Duration.ofMinutes(6));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
    put(10);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == revision() - 15);
  }

  @Test
  void a_new_leader_goes_on_with_the_revisions_that_it_has_noted() {
    found(new HistoryRetention.Period(Duration.ofMinutes(5)));
    put(10);
    long old = revision();
    run(Duration.ofMinutes(6));
    nodes().kill(nodes().name(nodes().leader()));
    put(1);
    run(Duration.ofMinutes(2));
    assertThat(nodes().leader().node().defaultShard().stateMachine().store().compactRevision())
        .isEqualTo(old);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restarts_within_each_period_do_not_prevent_the_compaction(boolean allAtOnce) {
    found(new HistoryRetention.Period(PERIOD));
    var history = new TreeMap<>(Map.of(Long.MIN_VALUE, 1L));
    for (int round = 0; round < 10; round++) {
      put(3);
      history.put(nodes().simulation.nanos(), revision());
      run(Duration.ofSeconds(15));
      long due = nodes().simulation.nanos() - PERIOD.toNanos();
      assertThat(compacted("n0")).isLessThanOrEqualTo(history.floorEntry(due).getValue());
      if (allAtOnce) {
        NAMES.forEach(nodes()::kill);
      }
      for (var name : NAMES) {
        if (!allAtOnce) {
          nodes().stop(name);
        }
        nodes().simulation.clock(name).jumpWall(Duration.ofDays(round % 2 == 0 ? 30 : -30));
        nodes().start(name);
        run(Duration.ofSeconds(1));
      }
    }
    assertThat(compacted("n0")).isGreaterThanOrEqualTo(revision() / 2 - 3);
  }

  @Test
  void the_ages_move_with_the_only_replica_of_a_keyspace() {
    found(new HistoryRetention.Period(PERIOD));
    var admin = NodeCalls.to(nodes(), "n0");
    admin.create("moved", KeyspaceSettings.DEFAULT, 0);
    var replica = admin.replicas("moved").getFirst();
    nodes().<Result>ask(reply -> replica.write(NodeCalls.put(Bytes.of("k"), 0), reply));
    for (var name : List.of("n0", "n1", "n2", "n0")) {
      var placement = List.of(nodes().one(name).node().id());
      admin.<ShardMap>call(reply -> admin.node().keyspaces().place("moved", placement, reply));
      run(PERIOD.dividedBy(2));
    }
    assertThat(admin.replicas("moved").getFirst().stateMachine().store().compactRevision())
        .isEqualTo(2);
  }

  @Test
  void a_shard_without_history_stays_idle() {
    found(new HistoryRetention.Period(PERIOD));
    run(PERIOD.dividedBy(2));
    assertThat(state().tables().revisionAges()).isEqualTo(RevisionAges.NONE);
    put(3);
    run(PERIOD.multipliedBy(2));
    var applied = state().applied();
    run(PERIOD);
    assertThat(state().applied()).isEqualTo(applied);
  }

  @Test
  void a_held_upgrade_compacts_but_stores_no_ages() {
    var holding = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    var limits = BackgroundLimits.builder().retention(new HistoryRetention.Period(PERIOD)).build();
    founded = TestNodes.of(1, NodeConfig.builder().members(holding).background(limits).build());
    nodes().startUpgraded("n0");
    nodes().settle();
    nodes().leader().submitWithoutGate(new FinalizeUpgrade(ClusterFeature.TENANT_CERTIFICATES));
    put(3);
    run(PERIOD.multipliedBy(3));
    assertThat(compacted("n0")).isEqualTo(revision());
    assertThat(state().tables().revisionAges()).isEqualTo(RevisionAges.NONE);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 3", "7, 0, -1", "0, 7, -1"})
  void only_the_stored_ages_of_the_current_content_count(long stamp, long epoch, long expected) {
    found(new HistoryRetention.Period(PERIOD));
    put(3);
    var old = new RevisionAges.Age(3, PERIOD.toMillis());
    nodes().leader().submitWithoutGate(new RevisionAges(stamp, epoch, List.of(old)));
    run(PERIOD.dividedBy(4));
    assertThat(compacted("n0")).isEqualTo(expected);
  }

  @Test
  void a_restore_that_keeps_the_revision_starts_a_new_period() {
    found(new HistoryRetention.Period(PERIOD));
    put(5);
    run(PERIOD.multipliedBy(3).dividedBy(2));
    nodes().leader().submitWithoutGate(JournalCommand.SetRole.withoutBump(ShardRole.STANDBY, 7));
    run(PERIOD.dividedBy(4));
    // As at the end of a base.
    var load = state().store().reload(true);
    run(Duration.ofSeconds(1));
    load.get().run();
    nodes().leader().submitWithoutGate(JournalCommand.SetRole.withoutBump(ShardRole.PRIMARY, 7));
    run(PERIOD.multipliedBy(3).dividedBy(4));
    assertThat(compacted("n0")).isOne();
    run(PERIOD.dividedBy(2));
    assertThat(compacted("n0")).isEqualTo(6);
  }

  @Test
  void without_a_retention_nothing_is_compacted() {
    found(new HistoryRetention.All());
    put(10);
    run(Duration.ofMinutes(12));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
  }
}
