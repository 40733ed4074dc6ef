package io.concordkv.sim.oracle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Member 1 leads term 4 of five voters and a learner; a promise lasts 100 ns.
class LeasePromisesTest {
  private static final String RESTS = "I20 lease-rests-on-promises";
  private static final String KEPT = "I20 promises-are-kept";

  private long nanos = 1000;
  private boolean holds;
  private Configuration configuration =
      Configuration.of(List.of(1L, 2L, 3L, 4L, 5L), List.of(6L, 7L));
  private final LeasePromises promises = new LeasePromises(() -> nanos);

  @BeforeEach
  void one_leader_with_followers_is_accepted() {
    for (long id = 1; id <= 7; id++) {
      see(id, 4, 1);
    }
  }

  private void see(long id, long term, long vote) {
    var role = id == 1 ? Role.LEADER : Role.FOLLOWER;
    var state = new HardState(term, vote, 0);
    var status =
        new RaftStatus(
            id, role, 0, state, 1, LogPosition.START, 0, false, configuration, new TreeMap<>());
    promises.look(status, 100, () -> holds);
  }

  private void beat(long context) {
    promises.said(new Message.Heartbeat(1, 2, 4, 0, context));
  }

  private void answer(long follower, long context, long leaseNanos) {
    promises.said(new Message.HeartbeatReply(follower, 1, 4, context, 10, leaseNanos));
  }

  private static void broken(String check, ThrowingCallable call) {
    assertThatThrownBy(call).isInstanceOf(Violation.class).hasMessageStartingWith(check);
  }

  @Test
  void a_lease_rests_on_a_quorum_from_the_sending_of_a_heartbeat_on() {
    beat(8);
    nanos += 50;
    answer(2, 8, 80);
    answer(3, 8, 80);
    holds = true;
    nanos += 49;
    see(1, 4, 1);
    nanos++;
    broken(RESTS, () -> see(1, 4, 1));
  }

  @Test
  void the_promise_of_one_voter_of_five_gives_no_lease() {
    beat(8);
    answer(2, 8, 80);
    answer(3, 8, 0);
    answer(6, 8, 80);
    answer(7, 8, 80);
    holds = true;
    broken(RESTS, () -> see(1, 4, 1));
  }

  @Test
  void a_lease_is_counted_again_by_a_new_configuration() {
    beat(8);
    answer(2, 8, 80);
    answer(3, 8, 80);
    holds = true;
    see(1, 4, 1);
    configuration = Configuration.of(List.of(1L, 3L, 4L, 5L));
    broken(RESTS, () -> see(1, 4, 1));
  }

  @Test
  void a_lease_ends_for_good_with_an_order_to_take_over() {
    beat(8);
    answer(2, 8, 80);
    answer(3, 8, 80);
    promises.said(new Message.TimeoutNow(1, 2, 4));
    see(1, 4, 1);
    holds = true;
    broken(RESTS, () -> see(1, 4, 1));
  }

  @Test
  void a_vote_within_a_promise_is_noticed_unless_it_was_ordered() {
    beat(8);
    answer(2, 8, 80);
    answer(3, 8, 80);
    nanos += 99;
    broken(KEPT, () -> see(2, 5, 4));
    promises.said(new Message.TimeoutNow(1, 4, 4));
    see(3, 5, 4);
  }

  /// The leader that removed itself has stepped down, so no lease rests on the promise.
  @Test
  void only_the_last_voter_may_campaign_within_its_promise() {
    beat(8);
    answer(2, 8, 80);
    configuration = Configuration.of(List.of(2L, 3L));
    broken(KEPT, () -> see(2, 5, 2));
    configuration = Configuration.of(List.of(2L));
    see(2, 5, 2);
  }

  @Test
  void a_vote_after_the_end_of_a_promise_is_allowed() {
    beat(8);
    answer(2, 8, 80);
    nanos += 100;
    see(2, 5, 4);
  }
}
