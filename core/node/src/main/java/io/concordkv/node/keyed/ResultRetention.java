package io.concordkv.node.keyed;

import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.ForgetResults;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Knows the ages of a shard's [WriteResults]. On the leader, it moves the old ones to the archive,
/// and further ones while the member's [ResultBudget] is exceeded. On the loop.
///
/// Release 1.2 has no archive. Until the upgrade from it is finalized, these results are deleted.
public final class ResultRetention implements ShardComponent {
  /// The time for which clients may resend a write, and for which its result stays in memory.
  public static final Duration WINDOW = Duration.ofMinutes(15);

  private static final long EXPIRY_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

  /// Limit of the results that one log entry removes from the memory, about 20,000.
  private static final int MAX_FORGOTTEN_BYTES = 4 << 20;

  /// The memory from which the results of chosen keys leave it together. Few of these keys return,
  /// whereas each slot does.
  private static final int CHOSEN_BYTES = 2 << 20;

  /// The memory of the results during a split, in which both halves get a copy of them.
  private static final int SPLIT_BYTES = 1 << 20;

  private final ShardContext shard;
  private final FeatureLevels levels;
  private final Supplier<LinearizableReads> clusterReads;
  private final Supplier<Duration> retention;
  private final ArchiveClock clock;
  private final int maxCachedBytes;
  private final int maxForgottenBytes;
  private final ResultBudget budget;
  private final LongSupplier roomBytes;
  private final IndexAges ages = new IndexAges(WINDOW);

  /// The memory that the budget knows of this shard.
  private long countedBytes;

  /// The earliest time at which expired results are removed next.
  private long expiryNanos;

  /// Whether a removal is running. At most one is.
  private boolean forgetting;

  /// @param roomBytes returns the memory by which the keyspace may still grow
  /// @param clusterReads returns the reads of shard 1
  /// @param retention returns the time for which the keyspace keeps results
  public ResultRetention(
      ShardContext shard,
      ResultBudget budget,
      LongSupplier roomBytes,
      FeatureLevels levels,
      Supplier<LinearizableReads> clusterReads,
      Supplier<Duration> retention) {
    this.levels = levels;
    this.clusterReads = clusterReads;
    this.retention = retention;
    maxCachedBytes = shard.env().limit("keyed/cached-bytes", Integer.MAX_VALUE, 1000);
    maxForgottenBytes = shard.env().limit("keyed/forgotten-bytes", MAX_FORGOTTEN_BYTES, 1000);
    this.roomBytes = roomBytes;
    this.shard = shard;
    this.budget = budget;
    expiryNanos = nanos();
    clock = new ArchiveClock(nanos());
  }

  private WriteResults results() {
    return shard.state().transactions().results();
  }

  private long nanos() {
    return shard.env().clock().nanos();
  }

  /// The highest log index that is certain to have this age, or 0 if there is none.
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
    } else {
      ages.sample(shard.state().applied().last().index(), nanos());
    }
    var archive = results.archive();
    clock.advance(archive.clockSeconds(), nanos());
    if ((results.oldest() == 0 && archive.isEmpty())
        || forgetting
        || !shard.writes().steps().leadership().here()
        || !shard.state().tables().split().serves()) {
      return;
    }
    long expired = nanos() - expiryNanos >= 0 ? olderThan(WINDOW) : 0;
    long excess = excessBytes();
    if (results.oldest() != 0 && results.oldest() <= expired) {
      long upTo = Math.min(expired, results.indexOfOldest(maxForgottenBytes));
      expiryNanos = nanos() + (upTo == expired ? EXPIRY_PERIOD_NANOS : 0);
      remove(upTo, false);
    } else if (excess > 0) {
      remove(
          results.indexOfOldest(Math.min(excess, Math.min(countedBytes, maxForgottenBytes))), true);
    } else if (!archive.isEmpty()
        && clock.seconds() - archive.clockSeconds() >= ArchiveClock.PERIOD.toSeconds()
        && archives()) {
      remove(0, true);
    }
  }

  private boolean archives() {
    return levels.isFinalized(ClusterFeature.RESULT_ARCHIVE);
  }

  private long excessBytes() {
    long excess = budget.excessBytes(countedBytes, roomBytes.getAsLong());
    int most = shard.state().tables().split().isRunning() ? SPLIT_BYTES : Integer.MAX_VALUE;
    if (!archives()) {
      return excess;
    }
    excess = Math.max(excess, countedBytes - Math.min(most, maxCachedBytes));
    long chosen = results().chosenBytes();
    return excess > 0 || chosen >= CHOSEN_BYTES ? Math.max(excess, chosen) : 0;
  }

  private void remove(long upTo, boolean early) {
    forgetting = true;
    if (archives()) {
      submit(upTo, early);
    } else {
      // A member that restarts or lags may not have applied the finalization.
      clusterReads
          .get()
          .await(Reply.ofCluster(_ -> {}, _ -> forgetting = false), () -> submit(upTo, early));
    }
  }

  private void submit(long upTo, boolean early) {
    long keptSeconds = retention.get().plus(ArchiveClock.MAX_LEAD).toSeconds();
    shard
        .writes()
        .submitAsLeader(
            archives()
                ? new ArchiveResults(upTo, early, clock.seconds(), keptSeconds)
                : new ForgetResults(upTo, early),
            () -> forgetting = false,
            _ -> forgetting = false);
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
