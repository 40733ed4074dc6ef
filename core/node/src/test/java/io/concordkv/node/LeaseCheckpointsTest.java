package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Leases of 20 minutes over changes of the leader.
@Tag("heavy")
final class LeaseCheckpointsTest {
  private static final long LEASE = 7;
  private static final int TTL_MINUTES = 20;

  private final TestNodes nodes =
      TestNodes.found(
          3,
          NodeConfig.builder()
              .background(BackgroundLimits.builder().leaseCheckpoints(true).build())
              .build());

  private void grant() {
    nodes.<Result>ask(
        reply -> nodes.leader().node().defaultShard().grantLease(LEASE, TTL_MINUTES * 60L, reply));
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
  }
}
