package io.concordkv.edge.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.forward.ReplicaChoice.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The choice of member 9 among the members 1 to 3, in virtual time. Without a hint, it prefers 1.
final class ReplicaChoiceTest {
  private static final long MILLIS = 1_000_000;
  private static final long FROZEN = Long.MAX_VALUE;
  private static final List<Long> PLACEMENT = List.of(1L, 2L, 3L);

  private record Event(long nanos, Runnable task) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::nanos));
  private final MemberLiveness liveness = new MemberLiveness();
  private final ReplicaChoice choice = shard(3);
  private final Map<Long, Long> delayMillis = new HashMap<>();
  private final Map<Long, Service> services = new HashMap<>();
  private final Set<Long> stopped = new HashSet<>();
  private final List<Long> probed = new ArrayList<>();
  private long leader = 2;
  private long now;

  private static ReplicaChoice shard(long id) {
    var choice = new ReplicaChoice(id, 9);
    choice.place(PLACEMENT, List.of());
    return choice;
  }

  private void pass(long millis) {
    now += millis * MILLIS;
    while (!events.isEmpty() && events.element().nanos <= now) {
      events.remove().task.run();
    }
  }

  private void send(ReplicaChoice shard, long member, Runnable ended) {
    long delay = delayMillis.getOrDefault(member, 1L);
    events.add(
        new Event(
            now + (delay == FROZEN ? ReplicaChoice.MAX_WAIT_NANOS : delay * MILLIS),
            () -> {
              if (delay == FROZEN || stopped.contains(member)) {
                liveness.failed(member, now);
              } else {
                var service = services.getOrDefault(member, Service.SERVING);
                liveness.responded(member, now);
                shard.responded(member, service, service == Service.SERVING ? leader : 0, now);
              }
              ended.run();
            }));
  }

  /// Follows the steps for at most 10 s, and returns the member that gets the call; 0: none.
  private long run(ReplicaChoice shard, Supplier<ReplicaChoice.Step> steps) {
    for (int i = 0; i < 1000; i++) {
      var step = steps.get();
      probed.addAll(step.probes());
      step.probes().forEach(member -> send(shard, member, () -> shard.probeEnded(member)));
      step.member().ifPresent(member -> send(shard, member, () -> {}));
      pass(10);
      if (step.member().isPresent()) {
        return step.member().getAsLong();
      }
    }
    return 0;
  }

  private long call(ReplicaChoice shard, boolean repeatable) {
    long start = now;
    return run(
        shard,
        () -> Objects.requireNonNull(shard.next(liveness, repeatable, List.of(), start, now)));
  }

  private long write() {
    return call(choice, false);
  }

  private List<Long> writes(int count) {
    return Stream.generate(this::write).limit(count).toList();
  }

  private long replacementOf(long member) {
    return run(
        choice,
        () -> choice.watch(liveness, member, List.of(), MemberLiveness.PATIENCE_NANOS, now));
  }

  @Test
  void all_writes_go_to_the_leader_and_only_the_first_needs_probes() {
    assertThat(writes(1000)).containsOnly(2L);
    assertThat(probed).containsExactly(1L, 2L);
  }

  @Test
  void a_new_leader_costs_one_hop() {
    write();
    leader = 3;
    assertThat(writes(3)).containsExactly(2L, 3L, 3L);
  }

  @Test
  void without_hints_the_shards_spread_over_the_placement() {
    leader = 0;
    assertThat(LongStream.range(4, 7).map(id -> call(shard(id), true)))
        .containsExactlyInAnyOrderElementsOf(PLACEMENT);
    assertThat(probed).isEmpty();
  }

  @Test
  void a_frozen_follower_delays_one_write_and_gets_none() {
    delayMillis.put(1L, FROZEN);
    assertThat(LongStream.range(0, 20).map(i -> call(shard(3 * i), false))).containsOnly(2L);
    assertThat(now).isLessThan(1000 * MILLIS);
    assertThat(probed).containsOnlyOnce(1L);
  }

  @Test
  void a_leader_that_froze_while_the_shard_was_idle_gets_no_write() {
    write();
    delayMillis.put(2L, FROZEN);
    pass(1000);
    assertThat(writes(2000)).doesNotContain(2L);

    delayMillis.clear();
    assertThat(writes(600)).endsWith(2L);
  }

  @Test
  void a_read_leaves_a_frozen_member_after_about_a_second() {
    write();
    delayMillis.put(2L, FROZEN);
    assertThat(replacementOf(2)).isEqualTo(1);
    assertThat(now).isBetween(1000 * MILLIS, 1100 * MILLIS);
  }

  @Test
  void a_long_call_stays_at_a_member_that_responds_to_probes() {
    delayMillis.put(2L, 400L);
    assertThat(replacementOf(2)).isZero();
    assertThat(probed).containsOnly(2L).hasSizeBetween(10, 12);
  }

  @Test
  void a_read_stays_if_all_members_are_silent() {
    PLACEMENT.forEach(member -> delayMillis.put(member, FROZEN));
    assertThat(replacementOf(2)).isZero();
  }

  @Test
  void a_write_waits_for_a_slow_member_rather_than_go_to_a_frozen_one() {
    delayMillis.putAll(Map.of(1L, FROZEN, 2L, 2000L, 3L, 2000L));
    assertThat(write()).isEqualTo(2);
  }

  @Test
  void the_wait_for_probes_is_limited() {
    PLACEMENT.forEach(member -> delayMillis.put(member, FROZEN));
    assertThat(write()).isPositive();
    assertThat(now).isLessThan(5100 * MILLIS);
  }

  @Test
  void a_call_fails_quickly_if_all_members_have_stopped() {
    stopped.addAll(PLACEMENT);
    assertThat(write()).isPositive();
    assertThat(now).isLessThan(100 * MILLIS);
    assertThat(choice.next(liveness, true, PLACEMENT, now, now)).isNull();
  }

  @Test
  void only_one_read_tries_a_stopped_member() {
    stopped.add(1L);
    assertThat(List.of(call(choice, true), call(choice, true))).containsExactly(1L, 2L);
  }

  @Test
  void without_a_quorum_calls_go_to_the_member_that_responds() {
    delayMillis.putAll(Map.of(1L, FROZEN, 2L, FROZEN));
    services.put(3L, Service.LEADERLESS);
    assertThat(write()).isEqualTo(3);
    assertThat(replacementOf(1)).isEqualTo(3);
    assertThat(now).isLessThan(1100 * MILLIS);
  }

  @Test
  void calls_stay_in_the_datacenter_while_its_replica_knows_a_leader() {
    choice.place(PLACEMENT, List.of(3L));
    assertThat(writes(5)).containsOnly(3L);
    services.put(3L, Service.LEADERLESS);
    assertThat(writes(3)).containsExactly(3L, 2L, 2L);
    services.clear();
    assertThat(writes(110)).endsWith(3L);
  }

  @Test
  void departing_members_serve_until_their_successor_does_and_are_then_forgotten() {
    choice.place(List.of(4L), List.of());
    services.putAll(Map.of(1L, Service.ABSENT, 3L, Service.ABSENT, 4L, Service.ABSENT));
    assertThat(writes(5)).containsOnly(2L);

    services.putAll(Map.of(2L, Service.ABSENT, 4L, Service.SERVING));
    leader = 4;
    pass(1000);
    assertThat(writes(5)).containsOnly(4L);
    assertThat(choice.members()).doesNotContain(1L, 2L);
  }

  @Test
  void the_state_is_bounded_and_never_names_this_member() {
    for (long member = 4; member < 100; member++) {
      choice.place(List.of(member), List.of());
      choice.follow(member);
      assertThat(choice.members()).hasSizeLessThan(9).doesNotContain(9L);
    }
  }

  @Test
  void a_late_failure_does_not_bring_a_removed_member_back() {
    write();
    liveness.retain(List.of(2L, 3L));
    liveness.failed(1, now);
    assertThat(liveness.isUnreachable(1)).isFalse();
  }
}
