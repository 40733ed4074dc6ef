package io.concordkv.node.keyed;

import io.concordkv.node.command.ForgetResults;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Knows the ages of a shard's [WriteResults]. On the leader, it deletes the expired ones, and
/// further ones while the member's [ResultBudget] is exceeded. On the loop.
public final class ResultRetention implements ShardComponent {
  /// The time for which results are kept.
  public static final Duration WINDOW = Duration.ofMinutes(15);

  private static final long EXPIRY_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

  /// Limit of the results that one log entry deletes, about 20,000.
  private static final int MAX_FORGOTTEN_BYTES = 4 << 20;

  private final ShardContext shard;
  private final int maxForgottenBytes;
  private final ResultBudget budget;
  private final LongSupplier roomBytes;
  private final IndexAges ages = new IndexAges(WINDOW);
  private long countedBytes;
  private long expiryNanos;
  private boolean forgetting;

  /// @param roomBytes returns the memory by which the keyspace may still grow
  public ResultRetention(ShardContext shard, ResultBudget budget, LongSupplier roomBytes) {
    maxForgottenBytes = shard.env().limit("keyed/forgotten-bytes", MAX_FORGOTTEN_BYTES, 1000);
    this.roomBytes = roomBytes;
    this.shard = shard;
    this.budget = budget;
    expiryNanos = nanos();
  }

  private WriteResults results() {
    return shard.state().transactions().results();
  }

  private long nanos() {
    return shard.env().clock().nanos();
  }

  /// The highest log index that is certain to have this age; 0: none.
  long olderThan(Duration age) {
    return ages.olderThan(age.toNanos(), nanos());
  }

  /// The time for which this replica is certain to have the results of all keyed writes.
  public Duration window() {
    long gap = Math.max(results().gap(), results().clusterGap());
    long age = gap == 0 ? Long.MAX_VALUE : ages.ageNanos(gap, nanos());
    return Duration.ofNanos(Math.min(age, WINDOW.toNanos()));
  }

  @Override
  public void sweep() {
    var results = results();
    count(results.memoryBytes());
    if (results.oldest() == 0) {
      ages.clear();
      return;
    }
    ages.sample(shard.state().applied().last().index(), nanos());
    if (forgetting || !shard.writes().steps().leadership().here()) {
      return;
    }
    long expired = nanos() - expiryNanos >= 0 ? olderThan(WINDOW) : 0;
    long excess = budget.excessBytes(countedBytes, roomBytes.getAsLong());
    if (results.oldest() <= expired) {
      long upTo = Math.min(expired, results.indexOfOldest(maxForgottenBytes));
      expiryNanos = nanos() + (upTo == expired ? EXPIRY_PERIOD_NANOS : 0);
      forget(new ForgetResults(upTo, false));
    } else if (excess > 0) {
      long bytes = Math.min(excess, Math.min(countedBytes, maxForgottenBytes));
      forget(new ForgetResults(results.indexOfOldest(bytes), true));
    }
  }

  private void forget(ForgetResults command) {
    forgetting = true;
    shard.writes().submitAsLeader(command, () -> forgetting = false, _ -> forgetting = false);
  }

  private void count(long bytes) {
    budget.resize(countedBytes, bytes);
    countedBytes = bytes;
  }

  @Override
  public void stop() {
    count(0);
  }
}
