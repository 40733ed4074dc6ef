package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Proposes the maintenance that all replicas do at the same log position, so that their files stay
/// equal.
///
/// The leader compacts the history according to its settings, and deletes compacted revisions in
/// steps with pauses. Any node may request an early flush point: if its log is pinned by a state
/// that is not durable, or for a snapshot. The leader sets one when the shard falls idle, so that a
/// restart has little to replay.
public final class ReplicatedMaintenance implements ShardComponent {
  private static final Duration PAUSE = Duration.ofMillis(10);

  /// Time after which a disconnected node flushes alone.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /// Time without an entry after which a shard is idle.
  private static final Duration IDLE = Duration.ofSeconds(5);

  /// The replay of a smaller memtable costs less than one more table does.
  private static final long IDLE_FLUSH_BYTES = 2 << 20;

  private final Env env;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final BooleanSupplier witness;
  private final AutoCompaction compaction;
  private final SpaceReclaimer space;
  private final BooleanSupplier storesAges;

  /// Whether a purge step is in the log, or the pause after it is running.
  private boolean purging;

  /// Whether the command for a flush point is in the log.
  private boolean requestingFlushPoint;

  /// Whether a flush point was wanted at the last sweep.
  private boolean waiting;

  /// The time since which it is wanted, in nanoseconds.
  private long waitingSince;

  /// Whether this member leads.
  private boolean leads;

  /// The applied index at the last sweep.
  private long seenIndex;

  /// The time since which that index has not changed, in nanoseconds.
  private long seenSince;

  private boolean closed;

  /// @param witness whether this node is a witness, which receives no commands
  /// @param storesAges whether periodic compaction may store the ages of revisions
  public ReplicatedMaintenance(
      Env env,
      BackgroundLimits background,
      ShardStateMachine shard,
      PendingWrites writes,
      BooleanSupplier witness,
      SpaceReclaimer space,
      BooleanSupplier storesAges) {
    this.storesAges = storesAges;
    this.space = space;
    this.env = env;
    this.shard = shard;
    this.writes = writes;
    this.witness = witness;
    compaction = new AutoCompaction(env.clock(), shard, writes, background.retention());
  }

  @Override
  public void sweep() {
    compaction.sweep(leads && storesAges.getAsBoolean());
    purge();
    requestFlushPoint();
    flushWhenIdle();
  }

  @Override
  public void lead(KnownLeader now) {
    leads = now.here();
  }

  private void flushWhenIdle() {
    long now = env.clock().nanos();
    long applied = shard.applied().last().index();
    if (applied != seenIndex) {
      seenIndex = applied;
      seenSince = now;
    } else if (leads
        && !closed
        && !requestingFlushPoint
        && now - seenSince >= IDLE.toNanos()
        && new LsmFootprint(shard.engine()).activeBytes() >= IDLE_FLUSH_BYTES) {
      seenSince = now;
      requestingFlushPoint = true;
      writes.submitAsLeader(
          new Command.SetFlushPoint(), () -> requestingFlushPoint = false, this::failed);
    }
  }

  @Override
  public void stop() {
    closed = true;
  }

  private void purge() {
    if (closed || purging || shard.store().purgeStep() == null) {
      return;
    }
    purging = true;
    shard
        .purges()
        .await(() -> {
          long began = env.clock().nanos();
          var step = shard.purges().next();
          if (closed || step == null) {
            purging = false;
          } else {
            // Only the leader succeeds; on other members this fails at once.
            writes.submitAsLeader(
                new Command.Purge(step), () -> purged(began), _ -> purging = false);
          }
        });
  }

  /// Pauses for as long as the step took, so that a busy machine has time for clients.
  private void purged(long began) {
    long pause = Math.max(PAUSE.toNanos(), env.clock().nanos() - began);
    var _ =
        env.loop()
            .after(
                Duration.ofNanos(pause),
                () -> {
                  purging = false;
                  purge();
                });
  }

  /// Frees disk space soon, because the node lacks room.
  public void reclaimSpace() {
    space.hurry();
  }

  /// Proposes the flush point that the state wants, if any. The sweep does so, too.
  public void requestFlushPoint() {
    if (closed) {
      return;
    }
    long now = env.clock().nanos();
    boolean wanted = shard.wantsFlushPoint();
    waitingSince = wanted && waiting ? waitingSince : now;
    waiting = wanted;
    if (!wanted) {
      return;
    }
    if (witness.getAsBoolean() || now - waitingSince >= PATIENCE.toNanos()) {
      shard.flushAlone();
    } else if (!requestingFlushPoint) {
      requestingFlushPoint = true;
      writes.submit(new Command.SetFlushPoint(), () -> requestingFlushPoint = false, this::failed);
    }
  }

  /// The next sweep tries again.
  private void failed(ConcordException why) {
    requestingFlushPoint = false;
  }
}
