package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The remaining time of leases across restarts and elections.
@Tag("heavy")
final class LeaseCheckpointsTest {
  private static final long LEASE = 7;
  private static final int TTL_MINUTES = 20;

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private void grant() {
    grant(TTL_MINUTES * 60L);
  }

  private void grant(long seconds) {
    nodes.<Result>ask(
        reply -> nodes.leader().node().defaultShard().grantLease(LEASE, seconds, reply));
  }

  private long remainingSeconds() {
    return nodes
        .<LeaseState>ask(
            reply -> nodes.leader().node().defaultShard().timeToLive(LEASE, false, reply))
        .ttlSeconds();
  }

  private void renew() {
    assertThat(
            nodes.<Long>ask(reply -> nodes.leader().node().defaultShard().keepAlive(LEASE, reply)))
        .isEqualTo(TTL_MINUTES * 60L);
  }

  private boolean lives() {
    return nodes.leader().node().defaultShard().stateMachine().store().lease(LEASE) != null;
  }

  private void run(int minutes) {
    nodes.simulation.runFor(Duration.ofMinutes(minutes));
  }

  private void replaceLeader() {
    var old = nodes.name(nodes.leader());
    nodes.kill(old);
    nodes.leader();
    nodes.start(old);
  }

  @Test
  void a_lease_ends_in_time_although_each_leader_lives_for_minutes_only() {
    grant();
    int minutes = 0;
    while (lives()) {
      run(9);
      replaceLeader();
      minutes += 9;
      assertThat(minutes).isLessThan(2 * TTL_MINUTES);
    }
    assertThat(minutes).isGreaterThanOrEqualTo(TTL_MINUTES);
  }

  @ParameterizedTest
  @CsvSource({"1, 30, 10", "3, 30, 10", "3, 300, 60"})
  void a_lease_ends_although_its_leaders_crash_long_before_its_end(
      int members, int ttlSeconds, int termSeconds) {
    nodes = TestNodes.found(members, NodeConfig.DEFAULT);
    grant(ttlSeconds);
    int seconds = 0;
    while (lives()) {
      nodes.simulation.runFor(Duration.ofSeconds(termSeconds));
      seconds += termSeconds;
      assertThat(seconds).isLessThanOrEqualTo(2 * ttlSeconds);
      var old = nodes.name(nodes.leader());
      nodes.kill(old);
      nodes.start(old);
      // A restarted member has the lease only after its replay.
      long _ = remainingSeconds();
    }
    assertThat(seconds).isGreaterThanOrEqualTo(ttlSeconds);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void a_graceful_stop_keeps_the_remaining_time(int members) {
    nodes = TestNodes.found(members, NodeConfig.DEFAULT);
    grant();
    renew();
    run(2);
    var old = nodes.name(nodes.leader());
    nodes.stop(old);
    nodes.start(old);
    assertThat(remainingSeconds()).isBetween(1079L, 1082L);
  }

  @Test
  void a_leadership_transfer_keeps_the_remaining_time() {
    grant();
    renew();
    run(2);
    var moved = new ArrayList<Header>();
    nodes
        .leader()
        .node()
        .defaultShard()
        .moveLeader(nodes.follower().node().id(), Reply.from(moved::add, _ -> {}));
    nodes.until("the leader has moved", () -> !moved.isEmpty());
    assertThat(remainingSeconds()).isBetween(1079L, 1082L);
  }

  @Test
  void a_graceful_stop_gives_an_active_client_its_full_time_to_reconnect() {
    grant();
    renew();
    nodes.simulation.runFor(Duration.ofSeconds(20));
    nodes.stop(nodes.name(nodes.leader()));
    assertThat(remainingSeconds()).isGreaterThanOrEqualTo(1199);
  }

  @Test
  void times_are_recorded_while_a_member_is_down() {
    nodes.kill(nodes.name(nodes.follower()));
    grant();
    run(1);
    assertThat(nodes.leader().node().defaultShard().stateMachine().tables().leaseTimes().all())
        .containsKey(LEASE);
  }

  @Test
  void a_restart_of_the_timers_within_a_term_keeps_the_recorded_time() {
    grant();
    run(2);
    nodes.leader().node().defaultShard().stateMachine().restartLeases();
    assertThat(remainingSeconds()).isBetween(1079L, 1115L);
  }

  @Test
  void the_time_without_service_is_not_recorded() {
    grant();
    var refusal = nodes.leader().node().parts.late.clusterRefusal;
    refusal.set(() -> new ConcordException(ErrorCode.NOT_PRIMARY));
    run(2);
    refusal.set(() -> null);
    nodes.simulation.runFor(Duration.ofSeconds(2));
    replaceLeader();
    assertThat(remainingSeconds()).isGreaterThan(1190);
  }

  @Test
  void a_renewal_in_the_last_moment_outlasts_the_removal_of_its_record() {
    grant(10);
    nodes.simulation.runFor(Duration.ofMillis(9800));
    var leader = nodes.leader();
    leader.env().stallLog(Duration.ofMillis(400));
    leader.delays = (_, _) -> Duration.ofMillis(120);
    assertThat(nodes.<Long>ask(reply -> leader.node().defaultShard().keepAlive(LEASE, reply)))
        .isEqualTo(10);
  }

  @Test
  void a_renewed_lease_has_its_full_time_at_the_next_leader() {
    grant();
    run(11);
    renew();
    replaceLeader();
    run(TTL_MINUTES - 1);
    assertThat(lives()).isTrue();
    run(2);
    assertThat(lives()).isFalse();
  }

  @Test
  void an_id_that_is_granted_again_has_its_full_time() {
    grant();
    run(16);
    nodes.<Result>ask(reply ->
        nodes.leader().node().defaultShard().write(new Mutation.RevokeLease(LEASE), reply));
    grant();
    replaceLeader();
    run(TTL_MINUTES - 1);
    assertThat(lives()).isTrue();
  }

  @Test
  void a_lease_with_an_active_client_costs_nothing() {
    grant();
    renew();
    long before = applied();
    for (int i = 0; i < 12; i++) {
      run(4);
      renew();
    }
    assertThat(applied()).isEqualTo(before);
  }

  private long applied() {
    return nodes.leader().node().defaultShard().stateMachine().applied().last().index();
  }

  @Test
  void more_leases_than_fit_into_an_entry_are_recorded_and_renewed() {
    var shard = nodes.leader().node().defaultShard();
    var ids = LongStream.rangeClosed(1, 1100).boxed().toList();
    ids.forEach(id -> shard.grantLease(id, TTL_MINUTES * 60L, Reply.from(_ -> {}, _ -> {})));
    run(7);
    var times = shard.stateMachine().tables().leaseTimes();
    assertThat(List.copyOf(times.all().keySet())).isEqualTo(ids);

    // A renewal that is confirmed while its old time is recorded ends early at the next leader.
    var recordedAtRenewal = new ArrayList<Boolean>();
    ids.forEach(id ->
        shard.keepAlive(
            id, Reply.from(_ -> recordedAtRenewal.add(times.all().containsKey(id)), _ -> {})));
    nodes.until("all are renewed", () -> recordedAtRenewal.size() == ids.size());

    assertThat(recordedAtRenewal).containsOnly(false);

    // A stop needs several entries, too.
    run(1);
    nodes.stop(nodes.name(nodes.leader()));
    long _ = remainingSeconds();
    assertThat(nodes.leader().node().defaultShard().stateMachine().tables().leaseTimes().all())
        .hasSize(ids.size());
  }
}
