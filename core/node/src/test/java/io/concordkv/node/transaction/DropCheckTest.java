package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.txn.TransactionId;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The deletion of the keyspace `b`, which coordinates commits with `a`. The test responds for
/// both.
final class DropCheckTest {
  private final GatewayWorld world = new GatewayWorld();
  private final long participant = world.shard("a");
  private final long coordinator = world.shard("b");
  private final List<TransactionId> commit = List.of(new TransactionId(coordinator, 1, 1));
  private final TreeMap<Long, ShardPolls.Inquiry> asked = new TreeMap<>();
  private final ShardPolls polls = new ShardPolls(world.env, 100, asked::put);
  private final DropCheck check;

  DropCheckTest() {
    world.map = world.map.with(world.map.put(world.keyspace("b").close()));
    check = new DropCheck(polls, () -> world.map, world.map, world.keyspace("b"));
    check.ask(true);
  }

  private void answer(
      long shard, List<TransactionId> pending, List<TransactionId> committed, long owed) {
    long number = Objects.requireNonNull(asked.get(shard)).number();
    polls.found(shard, new ShardPolls.Findings(number, pending, committed, owed));
  }

  private @Nullable ErrorCode obstacle() {
    var obstacle = check.obstacle(true);
    return obstacle == null ? null : obstacle.code();
  }

  @Test
  void a_coordinator_stays_while_it_owes_an_outcome() {
    var foreign = new TransactionId(participant, 1, 1);
    answer(coordinator, List.of(), List.of(commit.getFirst(), foreign), 1);
    assertThat(obstacle()).isEqualTo(ErrorCode.KEYSPACE_HAS_COMMITS);
    assertThat(check.unsettled()).isEqualTo(commit);

    asked.clear();
    check.ask(true);
    answer(coordinator, List.of(), List.of(), 0);

    assertThat(obstacle()).isNull();
    assertThat(check.unsettled()).isEmpty();
  }

  @Test
  void findings_of_another_poll_permit_nothing() {
    polls.found(coordinator, new ShardPolls.Findings(100, List.of(), List.of(), 0));

    assertThat(obstacle()).isEqualTo(ErrorCode.KEYSPACE_IN_DOUBT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_silent_coordinator_stays_until_its_participant_has_no_intent_or_closes(boolean closes) {
    answer(participant, commit, List.of(), 0);
    assertThat(obstacle()).isEqualTo(ErrorCode.KEYSPACE_IN_DOUBT);
    assertThat(check.unsettled()).isEqualTo(commit);

    if (closes) {
      world.map = world.map.with(world.map.put(world.keyspace("a").close()));
    } else {
      answer(participant, List.of(), List.of(), 0);
    }

    assertThat(obstacle()).isNull();
  }
}
