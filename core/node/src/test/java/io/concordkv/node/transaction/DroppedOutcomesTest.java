package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Addition;
import io.concordkv.node.api.Reply;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Resent commits in a busy shard, which drops their idempotency keys early.
@Tag("heavy")
final class DroppedOutcomesTest {
  private static final int KEPT_KEYS = 1 << 20;
  private static final int KEYS_PER_ENTRY = 1 << 16;

  private final ShardedBank bank = new ShardedBank(1);
  private long fillers;

  private CommitRequest add() {
    return bank.adding(new Addition(Bytes.of("n"), 1, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  private static CommitRequest resent(CommitRequest first, Duration age) {
    return new CommitRequest(
        first.parts(),
        first.priority(),
        null,
        first.idempotencyKey(),
        true,
        10_000,
        age.toMillis());
  }

  private @Nullable Long sum(CommitRequest request) {
    var ends = new ArrayList<Object>();
    bank.node(1).transactions().commit(request, Reply.from(ends::add, ends::add));
    bank.nodes.until("it ends", () -> !ends.isEmpty());
    if (ends.getFirst() instanceof RuntimeException failure) {
      throw failure;
    }
    return ((CommitOutcome.Committed) ends.getFirst()).sum();
  }

  /// Gives all replicas the keys of other commits, in memory only.
  private void fill(int keys) {
    for (int added = 0; added < keys; added += KEYS_PER_ENTRY) {
      sum(bank.adding(new Addition(Bytes.of("other"), 1, Long.MIN_VALUE, Long.MAX_VALUE)));
      bank.nodes.simulation.runFor(Duration.ofSeconds(1));
      var batch = new WriteBatch();
      var row = new ByteWriter().u8(10).u32(0).u64(1).finish();
      var replicas =
          ShardedBank.MEMBERS.stream()
              .map(member -> bank.replica(member, "n").stateMachine().transactions())
              .toList();
      for (int i = 0; i < KEYS_PER_ENTRY; i++) {
        var outcome = new ByteWriter(17).u64(1).u64(++fillers).flag(true).finish();
        replicas.forEach(state -> state.inherit(row, outcome, state.appliedIndex(), batch));
      }
    }
  }

  @Test
  void a_resent_add_runs_only_if_its_key_cannot_have_been_dropped() {
    var dropped = add();
    assertThat(sum(dropped)).isEqualTo(1);
    fill(KEPT_KEYS);
    var kept = add();
    assertThat(sum(kept)).isEqualTo(2);
    bank.nodes.simulation.runFor(Duration.ofSeconds(60));
    ShardedBank.MEMBERS.stream()
        .filter(member -> bank.replica(member, "n").steps().leadership().here())
        .findFirst()
        .ifPresent(bank.nodes::kill);
    bank.nodes.simulation.runFor(Duration.ofSeconds(5));

    for (var unsafe :
        new CommitRequest[] {resent(dropped, Duration.ofSeconds(81)), dropped.sentAgain()}) {
      assertThatThrownBy(() -> sum(unsafe)).hasMessage(ErrorCode.TIMEOUT.message());
    }
    assertThat(sum(kept.sentAgain())).isEqualTo(2);
    // The new leader knows that the dropped keys are older than this commit.
    for (int i = 3; i <= 4; i++) {
      assertThat(sum(resent(add(), Duration.ofSeconds(5)))).isEqualTo(i);
    }
  }
}
