package io.concordkv.node.copy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.protocol.NodeComponent;
import java.time.Duration;

/// Gives a cluster its [HistoryIds], at its founding or after the finalization of data from before
/// format 6. On the loop.
public final class IdAssignment implements NodeComponent {
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  private final CopyContext context;
  private final boolean founds;

  /// Whether an assignment is running.
  private boolean busy;

  /// The earliest time of the next attempt.
  private long dueNanos;

  /// @param founds whether this process has founded the cluster, which therefore is not upgraded
  public IdAssignment(CopyContext context, boolean founds) {
    this.context = context;
    this.founds = founds;
    dueNanos = context.env().clock().nanos();
  }

  /// Makes the next attempt, if this member leads a cluster without ids.
  @Override
  public void sweep() {
    var shards = context.shards();
    var clock = context.env().clock();
    if (!context.ids().isKnown()
        && !busy
        && clock.nanos() - dueNanos >= 0
        && shards.leadsCluster()
        && shards.hasAppliedEarlierTerms()
        && !shards.cluster().members().isEmpty()) {
      busy = true;
      Runnable ended =
          () -> {
            busy = false;
            dueNanos = clock.nanos() + PAUSE_NANOS;
          };
      shards.submit(assignment(), ended, _ -> ended.run());
    }
  }

  private HistoryChange assignment() {
    var random = new ByteReader(Bytes.wrap(context.env().entropy(2 * Long.BYTES)));
    // The id is even and not 0: see HistoryIds.isFromBeforeFinalization.
    long founding = (random.u64() | 2) & ~1L;
    var copies = context.copies();
    boolean upgraded = !founds && copies.isUsed() && !copies.pair().isRestored();
    return new HistoryChange.Assign(new HistoryIds(founding, random.u64(), founding, upgraded));
  }
}
