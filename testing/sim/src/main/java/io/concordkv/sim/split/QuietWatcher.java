package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import java.util.SplittableRandom;

/// A watch of a key that nobody writes. It moves between members and into the halves of its shard,
/// without a last report, and resumes at its position as a member does for a client.
///
/// When it leaves a replica at which it is synced, its position must have passed that replica's
/// compaction. So only a compaction that it could not know ends it.
final class QuietWatcher {
  private static final int MAX_STAY_MILLIS = 4000;

  private final GrowingKeyspace keyspace;
  private final Bytes key;
  private final SplittableRandom chance;

  /// The revision up to which the watch has all events, or 0 if it starts anew.
  private long position;

  QuietWatcher(GrowingKeyspace keyspace, String key) {
    this.keyspace = keyspace;
    this.key = Bytes.of(key);
    chance = keyspace.simulation.random(key);
  }

  void move() {
    if (keyspace.stopped) {
      return;
    }
    var up = keyspace.cluster.serving();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
    var router = node == null ? null : GrowingKeyspace.router(node);
    var shard = node == null || router == null ? null : node.hosted(router.shard(key).id());
    var visit = shard == null ? null : new Visit(shard);
    keyspace
        .simulation
        .world()
        .after(
            Duration.ofMillis(1 + chance.nextInt(visit == null ? 100 : MAX_STAY_MILLIS)),
            () -> {
              if (visit != null) {
                visit.end();
              }
              move();
            });
  }

  private final class Visit implements WatchSink {
    private final HostedShard shard;
    private final WatchHandle handle;

    /// The position that this replica has reported.
    private long reached = position;

    private boolean left;

    Visit(HostedShard shard) {
      this.shard = shard;
      handle = shard.watch(this, Caller.CLUSTER);
      long start = position == 0 ? 0 : position + 1;
      handle.create(new WatchRequest(Span.of(key), start, 0, false, false, false, false, false));
    }

    void end() {
      left = true;
      handle.after(this::check);
      handle.close();
    }

    private void check() {
      var watches = handle.list(0, 1);
      if (!watches.isEmpty() && watches.getFirst().revisionsBehind() == 0) {
        long compacted = shard.stateMachine().store().compactRevision();
        Violation.unless(
            reached + 1 >= compacted,
            SplitWorkload.POSITIONS,
            () ->
                "the watch of %s is synced, but would resume at %d after a compaction at %d"
                    .formatted(key, reached + 1, compacted));
      }
    }

    @Override
    public boolean ready() {
      return true;
    }

    @Override
    public boolean tracksPositions() {
      return true;
    }

    @Override
    public void send(WatchAnswer answer) {
      if (answer.canceled()) {
        reached = 0;
      } else if (!answer.created() || reached == 0) {
        reached = Math.max(reached, answer.revision());
      }
      position = left ? position : reached;
    }
  }
}
