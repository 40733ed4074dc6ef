package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Addition;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.WriteId;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A chosen key moves its home shard to the end of a commit. Commits that meet at hot keys in
/// several shards must still take their locks in one order.
@Tag("heavy")
final class ChosenKeyContentionTest {
  private static final int CLIENTS = 16;
  private static final List<String> KEYS = List.of("stock", "revenue", "orders");

  private final ShardedBank bank = new ShardedBank(6);
  private final SplittableRandom random = new SplittableRandom(1);
  private int committed;
  private int failed;

  private CommitRequest order(boolean chosen) {
    var plain =
        bank.adding(
            KEYS.stream()
                .map(key -> new Addition(Bytes.of(key), 1, 0, Long.MAX_VALUE))
                .toArray(Addition[]::new));
    var id = new WriteId(-1, random.nextLong());
    int keyspace = plain.parts().getFirst().keyspace();
    var claim =
        chosen
            ? new CommitKey.Claim(id, keyspace, random.nextInt(1 << 16), true, Bytes.EMPTY)
            : null;
    var key = new CommitKey(plain.idempotencyKey(), CommitKey.BLOCK, claim).encode();
    return CommitRequest.withoutAge(plain.parts(), Priority.NORMAL, null, key, false, 4000);
  }

  private void orderUntil(int client, boolean chosen, long endNanos) {
    var simulation = bank.nodes.simulation;
    Consumer<Object> next =
        outcome -> {
          if (outcome instanceof CommitOutcome.Committed) {
            committed++;
          } else {
            failed++;
          }
          if (simulation.nanos() < endNanos) {
            simulation.world().post(() -> orderUntil(client, chosen, endNanos));
          }
        };
    bank.node(client).transactions().commit(order(chosen), Reply.from(next::accept, next::accept));
  }

  /// Returns the commits of clients that each wait for their last one.
  private int closedLoop(boolean chosen) {
    int before = committed;
    long end = bank.nodes.simulation.nanos() + Duration.ofSeconds(3).toNanos();
    for (int client = 0; client < CLIENTS; client++) {
      orderUntil(client, chosen, end);
    }
    bank.nodes.simulation.runFor(Duration.ofSeconds(8));
    return committed - before;
  }

  @Test
  void chosen_keys_keep_most_of_the_rate_of_commits_at_hot_keys() {
    assertThat(KEYS.stream().map(key -> bank.router().shard(Bytes.of(key)).id()))
        .doesNotHaveDuplicates();

    int plain = closedLoop(false);
    int chosen = closedLoop(true);

    assertThat(chosen).as("beside %d without keys", plain).isGreaterThan(plain * 3 / 4);
    assertThat(failed).isZero();
    assertThat(KEYS).map(bank::value).containsOnly((long) committed);
  }
}
