package io.concordkv.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.MemberCondition.Kind;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.raft.RaftOptions;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.wal.WalOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Disks that hang or crawl, with an election timeout of one second.
@Tag("heavy")
class StalledMemberTest {
  private static final long LEASE = 7;
  private static final Duration HOUR = Duration.ofHours(1);

  private static void send(One at, String key, int bytes) {
    var put = new Operation.Put(Bytes.of(key), Bytes.wrap(new byte[bytes]), 0, false, false, false);
    at.node().defaultShard().write(put, Reply.from(_ -> {}, _ -> {}));
  }

  private static void grant(TestNodes nodes, long seconds) {
    var shard = nodes.leader().node().defaultShard();
    nodes.<Result>ask(reply -> shard.grantLease(LEASE, seconds, reply));
  }

  /// Writes five times a second, and renews the lease each second if `renews`.
  private static void work(TestNodes nodes, One at, int seconds, boolean renews) {
    for (int step = 0; step < 5 * seconds; step++) {
      send(at, "k", 1);
      if (renews && step % 5 == 0) {
        at.node().defaultShard().keepAlive(LEASE, Reply.from(_ -> {}, _ -> {}));
      }
      nodes.simulation.runFor(Duration.ofMillis(200));
    }
  }

  private static boolean lives(One at) {
    return at.node().defaultShard().stateMachine().store().lease(LEASE) != null;
  }

  private static long term(One at) {
    return at.node().defaultShard().replica().status().hardState().term();
  }

  private static List<Kind> kinds(One at) {
    return at.node().conditions().stream().map(MemberCondition::kind).toList();
  }

  private static List<One> all(TestNodes nodes) {
    return Stream.of("n0", "n1", "n2").filter(nodes::runs).map(nodes::one).toList();
  }

  @Test
  void each_leader_whose_log_hangs_hands_over_and_a_renewed_lease_lives() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    grant(nodes, 3);
    for (int round = 0; round < 3; round++) {
      var hung = nodes.leader();
      var client = nodes.follower();
      var follows = new ArrayList<Boolean>();
      hung.node().defaultShard().observeFollowing(follows::add);
      hung.env().stallLog(HOUR);
      work(nodes, client, 3, true);
      assertThat(hung.leads()).isFalse();
      work(nodes, client, 20, true);
      assertThat(lives(client)).isTrue();
      assertThat(kinds(hung)).containsExactly(Kind.DISK_STALLED);
      assertThat(kinds(client)).isEmpty();
      assertThat(follows).as("streams that need a leader move away").endsWith(false);
      hung.env().resume();
      work(nodes, client, 2, true);
      assertThat(kinds(hung)).isEmpty();
      assertThat(follows).endsWith(true);
    }
  }

  @Test
  void a_leader_hands_over_with_the_vote_of_a_witness() {
    var nodes = TestNodes.found(2, NodeConfig.DEFAULT);
    var hung = nodes.leader();
    var other = nodes.follower();
    nodes.add(hung, "w", MemberType.WITNESS);
    nodes.join("w", hung);
    nodes.simulation.runFor(Duration.ofSeconds(5));
    hung.env().stallLog(HOUR);
    work(nodes, other, 4, false);
    assertThat(other.leads()).isTrue();
    nodes.put(other, "a");
  }

  private static TestNodes withSmallMemtables() {
    var lsm = LsmOptions.of(Map.of("memtable-bytes", "16384", "max-memtables", "2"));
    return TestNodes.found(3, NodeConfig.DEFAULT.toBuilder().lsm(lsm).build());
  }

  private static void fillMemtables(TestNodes nodes, One at) {
    for (int i = 0; i < 80; i++) {
      send(at, "k" + i, 3000);
      nodes.simulation.runFor(Duration.ofMillis(100));
    }
  }

  @Test
  void a_leader_that_waits_for_a_flush_hands_over() {
    var nodes = withSmallMemtables();
    var hung = nodes.leader();
    hung.env().stallBackground(HOUR);
    fillMemtables(nodes, nodes.follower());
    assertThat(hung.leads()).isFalse();
    assertThat(kinds(hung)).containsExactly(Kind.APPLY_STALLED);
  }

  @Test
  void members_that_all_wait_for_a_flush_keep_their_leader() {
    var nodes = withSmallMemtables();
    var leader = nodes.leader();
    long term = term(leader);
    all(nodes).forEach(each -> each.env().stallBackground(HOUR));
    fillMemtables(nodes, leader);
    nodes.simulation.runFor(Duration.ofSeconds(30));
    assertThat(kinds(leader)).containsExactly(Kind.APPLY_STALLED);
    assertThat(term(leader)).isEqualTo(term);
  }

  @ParameterizedTest
  @ValueSource(ints = {700, 1500, 2500, 6000})
  void disks_that_are_all_slow_cause_no_election_and_leases_still_end(int syncMillis) {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    long term = term(leader);
    grant(nodes, 3);
    for (var each : all(nodes)) {
      each.env().slowLog(Duration.ofMillis(syncMillis));
      work(nodes, leader, 1, true);
    }
    work(nodes, leader, 60, true);
    assertThat(lives(leader)).isTrue();
    // The revocation waits for the current sync, and then for its own.
    work(nodes, leader, 3 + 2 + 3 * syncMillis / 1000, false);
    assertThat(lives(leader)).isFalse();
    assertThat(term(leader)).as("only while one disk was slow alone").isLessThanOrEqualTo(term + 1);
  }

  @ParameterizedTest
  @CsvSource({"5, 2", "8, 6"})
  void a_leader_that_is_only_the_slowest_of_slow_members_stays(int ownSeconds, int otherSeconds) {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    long term = term(leader);
    for (var each : all(nodes)) {
      each.env().slowLog(Duration.ofSeconds(each == leader ? ownSeconds : otherSeconds));
    }
    send(leader, "k", 1);
    nodes.simulation.runFor(Duration.ofSeconds(30));
    assertThat(term(leader)).isEqualTo(term);
  }

  @Test
  void a_preferred_member_with_a_slow_disk_does_not_get_the_leadership_back() {
    var nodes = TestNodes.of(3, NodeConfig.DEFAULT);
    var low =
        NodeConfig.DEFAULT.toBuilder()
            .leaders(new LeaderRules(0, 1, NodeConfig.DEFAULT.leaders().deadlocks(), Duration.ZERO))
            .build();
    nodes.configs.putAll(Map.of("n1", low, "n2", low));
    Stream.of("n0", "n1", "n2").forEach(nodes::start);
    nodes.settle();
    var preferred = nodes.one("n0");
    assertThat(preferred.leads()).isTrue();
    long term = term(preferred);
    for (int burst = 0; burst < 8; burst++) {
      preferred.env().stallLog(Duration.ofSeconds(5));
      work(nodes, nodes.one("n1"), 1, false);
      nodes.simulation.runFor(Duration.ofSeconds(14));
    }
    assertThat(term(preferred)).isEqualTo(term + 1);
    nodes.until("it leads again once its disk works", preferred::leads);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void members_with_slow_disks_can_elect_a_leader(int members) {
    var nodes = TestNodes.found(members, NodeConfig.DEFAULT);
    all(nodes).forEach(each -> each.env().slowLog(Duration.ofMillis(1200)));
    var old = nodes.leader();
    long term = term(old);
    old.node().defaultShard().replica().beginTerm();
    assertThat(term(nodes.leader())).isBetween(term + 1, term + 5);
  }

  @Test
  void a_leader_without_a_quorum_of_disks_says_so_and_keeps_its_leases() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    grant(nodes, 3);
    all(nodes).stream().filter(each -> each != leader).forEach(each -> each.env().stallLog(HOUR));
    work(nodes, leader, 30, true);
    assertThat(kinds(leader)).containsExactly(Kind.COMMIT_STALLED);
    all(nodes).forEach(each -> each.env().resume());
    nodes.put(leader, "a");
    assertThat(lives(leader)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_log_that_hangs_prolongs_only_a_renewed_lease(boolean renews) {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    grant(nodes, 5);
    only.env().stallLog(Duration.ofSeconds(30));

    work(nodes, only, 32, renews);

    assertThat(lives(only)).isEqualTo(renews);
  }

  @Test
  void the_time_of_a_lease_stops_while_a_single_member_cannot_apply() {
    var lsm = LsmOptions.of(Map.of("memtable-bytes", "16384", "max-memtables", "2"));
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT.toBuilder().lsm(lsm).build());
    var only = nodes.leader();
    grant(nodes, 15);
    only.env().stallBackground(HOUR);
    fillMemtables(nodes, only);
    nodes.simulation.runFor(Duration.ofSeconds(30));
    only.env().resume();

    work(nodes, only, 4, false);
    assertThat(lives(only)).isTrue();
    work(nodes, only, 12, false);
    assertThat(lives(only)).isFalse();
  }

  @Test
  void a_lease_lives_while_its_renewal_waits_for_the_removal_of_its_checkpoint() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    grant(nodes, 500);
    nodes.simulation.runFor(Duration.ofSeconds(490));
    only.env().stallLog(Duration.ofSeconds(30));

    work(nodes, only, 35, true);

    assertThat(lives(only)).isTrue();
  }

  @Test
  void the_time_of_a_lease_stops_while_a_single_member_is_paused() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    grant(nodes, 5);
    only.env().pause(Duration.ofSeconds(30));

    nodes.simulation.runFor(Duration.ofSeconds(33));
    assertThat(lives(only)).isTrue();
    nodes.simulation.runFor(Duration.ofSeconds(3));
    assertThat(lives(only)).isFalse();
  }

  @Test
  void a_renewal_counts_from_its_arrival_at_the_leader() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    grant(nodes, 3);
    nodes.simulation.runFor(Duration.ofMillis(2850));
    leader.delays = (_, _) -> Duration.ofMillis(450);
    assertThat(nodes.<Long>ask(reply -> leader.node().defaultShard().keepAlive(LEASE, reply)))
        .isEqualTo(3);
  }

  @Test
  void a_follower_whose_log_hangs_survives_more_writes_than_its_buffer_holds() {
    var wal = WalOptions.DEFAULT;
    var small = new WalOptions(64 << 10, wal.segmentRecords(), 64 << 10, 64 << 10);
    var raft = new RaftOptions(1, 16 << 10, 256, 1 << 20, 1 << 20, 1 << 20, 1 << 20, 0);
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT.toBuilder().wal(small).raft(raft).build());
    var hung = nodes.follower();
    hung.env().stallLog(HOUR);
    fillMemtables(nodes, nodes.leader());
    assertThat(kinds(hung)).containsExactly(Kind.DISK_STALLED);
  }
}
