package io.concordkv.node.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.command.SplitCommand.Phase;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.table.SplitTable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Drives one split, while this node leads the parent. Each step follows from replicated state, so
/// the next leader continues it. On the loop.
final class SplitJob {
  /// Limit of the time without a copied piece.
  private static final Duration COPY_PATIENCE = Duration.ofSeconds(30);

  /// Limit of the drain, and of the time without a piece in a frozen shard. Clients wait meanwhile.
  private static final Duration PAUSE_PATIENCE = Duration.ofSeconds(4);

  /// The parts of the node that all jobs use.
  ///
  /// @param copiesLeaseTimes whether all members accept the recorded times of leases in a piece
  record Host(
      Supplier<ShardMap> map,
      KeyspaceChanges keyspaces,
      LongFunction<@Nullable LocalReplica> replicas,
      BooleanSupplier copiesLeaseTimes,
      Consumer<String> log) {}

  private final Host host;
  private final ShardContext parent;
  private final SplitTable split;
  private final ShardDescriptor lower;
  private final List<HalfCopier> copiers;
  private final long startNanos;

  /// The time of the last progress.
  private long progressNanos;

  /// Whether a step is running. At most one is.
  private boolean busy;

  /// Whether the job has ended.
  private boolean ended;

  /// The reason to give up, or null if there is none.
  private @Nullable String obstacle;

  SplitJob(Host host, ShardContext parent, List<ShardDescriptor> halves) {
    this.host = host;
    this.parent = parent;
    split = parent.state().tables().split();
    lower = halves.getFirst();
    var keyspace = Objects.requireNonNull(host.map.get().keyspace(lower.keyspace()));
    copiers =
        halves.stream()
            .map(
                half -> new HalfCopier(parent, keyspace, half, this::copied, why -> obstacle = why))
            .toList();
    progressNanos = parent.env().clock().nanos();
    startNanos = progressNanos;
  }

  /// Whether this node still has to drive the split.
  boolean isCurrent() {
    var half = host.map.get().shard(lower.id());
    var local = host.replicas.apply(parent.group());
    return !ended
        && half != null
        && half.reserved()
        && local != null
        && local.context().equals(parent)
        && ShardSplits.leads(parent);
  }

  void end() {
    ended = true;
  }

  private void copied() {
    if (split.phase() != Phase.DRAINING) {
      progressed();
    }
  }

  private void progressed() {
    progressNanos = parent.env().clock().nanos();
    parent.env().loop().post(() -> step(false));
  }

  /// Takes the next step.
  ///
  /// @param periodic whether a half that has caught up gets the latest changes, too
  void step(boolean periodic) {
    if (busy
        || !isCurrent()
        || parent.state().applied().last().term() != parent.writes().steps().leadership().term()
        || parent.replica().lacksState()
        || parent.state().store().reloading()) {
      return;
    }
    obstacle = obstacle == null ? findObstacle() : obstacle;
    if (obstacle != null) {
      change(this::cancel, "is not split: " + obstacle);
    } else if (split.lowerHalf() < lower.id()) {
      begin();
    } else if (split.lowerHalf() == lower.id() && split.isRunning()) {
      proceed(periodic);
    }
  }

  private @Nullable String findObstacle() {
    var map = host.map.get();
    var shard = map.shard(parent.group());
    // After a forced recovery, which leaves one voter, the halves may have rows that the parent
    // lost.
    var voters = parent.state().applied().configuration().voters();
    boolean pauses = split.phase() == Phase.DRAINING || split.phase() == Phase.FROZEN;
    if (shard == null
        || map.isClosing(shard.id())
        || !shard.placement().equals(lower.placement())
        || !voters.containsAll(lower.placement())) {
      return "its keyspace or its members have changed";
    } else if (parent.state().notices().alarms().stream()
        .anyMatch(alarm -> alarm.type() == Alarm.CORRUPT)) {
      return "it has the alarm CORRUPT";
    } else if (parent.env().clock().nanos() - progressNanos
        < (pauses ? PAUSE_PATIENCE : COPY_PATIENCE).toNanos()) {
      return null;
    }
    return split.phase() == Phase.DRAINING
        ? "its transactions do not end: see `concord transaction list`"
        : "its halves do not respond";
  }

  /// A copy that cannot end would take the room of other writes meanwhile.
  private void begin() {
    var refusal = Objects.requireNonNull(host.replicas.apply(parent.group())).quota().copyRefusal();
    if (refusal == null) {
      advance(Phase.COPYING);
    } else {
      obstacle = "there is no room for the halves: " + refusal.getMessage();
    }
  }

  private void proceed(boolean periodic) {
    boolean frozen = split.phase() == Phase.FROZEN;
    boolean filled = true;
    boolean caughtUp = true;
    for (var copier : copiers) {
      var half = host.replicas.apply(copier.id());
      if (half == null) {
        return;
      }
      filled &= half.context().state().tables().split().isFilled();
      caughtUp &= copier.isCaughtUp();
      if (periodic || frozen || !copier.isCaughtUp()) {
        copier.send(half.context(), host.copiesLeaseTimes.getAsBoolean());
      }
    }
    if (frozen && filled) {
      parent.env().reached("split/filled");
      change(
          map -> SplitPlans.commit(map, parent.group(), lower.id()),
          "is split into %d and %d".formatted(lower.id(), lower.id() + 1));
    } else if (split.phase() == Phase.COPYING
        && caughtUp
        && !host.keyspaces.awaitsBackups(startNanos)) {
      // Only the default shard can end the pause, so it must have a quorum.
      busy = true;
      host.keyspaces.map(Reply.from(_ -> advance(Phase.DRAINING), _ -> busy = false));
    } else if (split.phase() == Phase.DRAINING && parent.state().transactions().isDrained()) {
      advance(Phase.FROZEN);
    }
  }

  private void advance(Phase phase) {
    busy = true;
    parent
        .writes()
        .submit(
            new SplitCommand.Advance(lower.id(), phase),
            () -> {
              busy = false;
              parent.env().reached(phase == Phase.FROZEN ? "split/frozen" : "split/advanced");
              progressed();
            },
            _ -> busy = false);
  }

  /// It leaves a later split of the same shard alone.
  private ShardMapUpdate cancel(ShardMap map) {
    if (map.wasDropped(lower.id())) {
      throw new ConcordException(ErrorCode.SHARD_NOT_FOUND);
    }
    return SplitPlans.cancel(map, parent.group());
  }

  private void change(Function<ShardMap, ShardMapUpdate> edit, String result) {
    busy = true;
    var name = host.map.get().nameOfShard(parent.group());
    host.keyspaces.change(
        edit,
        Reply.from(
            map -> {
              parent
                  .env()
                  .reached(map.wasDropped(parent.group()) ? "split/committed" : "split/cancelled");
              host.log.accept("shard %d of keyspace %s %s".formatted(parent.group(), name, result));
            },
            _ -> busy = false));
  }
}
