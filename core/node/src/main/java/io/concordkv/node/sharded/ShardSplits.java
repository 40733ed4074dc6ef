package io.concordkv.node.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.PartialCopy;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.requests.ShardContext;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Splits shards during service. Two new shards replace the parent, so no range ever changes, and a
/// caller with an old shard map gets a refusal instead of half a response.
///
/// 1. The shard map reserves both halves on the nodes of the parent ([SplitPlans]).
/// 2. The leader of the parent copies its rows into them, and follows new changes ([SplitJob]).
/// 3. The parent begins no more transactions over several shards, and ends the open ones.
/// 4. It freezes. The halves get the last changes, the leases with their recorded times, and the
///    revision.
/// 5. One change of the shard map replaces the parent by the halves. This is the commit point.
///
/// Invariants:
/// - The halves serve only after the parent has frozen, and they have all its rows.
/// - A frozen parent serves again only after the shard map has deleted the reserved halves.
public final class ShardSplits implements NodeComponent {
  /// Time between two attempts to split the same shard because of its size.
  private static final Duration RETRY = Duration.ofMinutes(10);

  private static final int SAMPLED_KEYS = 200;

  /// An automatic split needs at least this part of the keys in each half. Keys with one tag stay
  /// together, however often their shard is split.
  private static final double SMALLEST_HALF = 0.1;

  private final Env env;
  private final long splitBytes;
  private final SplitJob.Host host;
  private final TreeMap<Long, SplitJob> jobs = new TreeMap<>();
  private final TreeMap<Long, Long> attemptedNanos = new TreeMap<>();

  /// The parents that may have to be reopened, with whether that is under way.
  private final TreeMap<Long, Boolean> parents = new TreeMap<>();

  /// Gets a line for the log at each event of a split.
  private Consumer<String> observer = _ -> {};

  /// @param splitBytes the size above which a shard that this node leads is split, or 0 if none is
  ///   split by size
  public ShardSplits(
      Env env,
      long splitBytes,
      Supplier<ShardMap> map,
      KeyspaceChanges keyspaces,
      LongFunction<@Nullable LocalReplica> replicas,
      BooleanSupplier copiesLeaseTimes) {
    this.env = env;
    this.splitBytes = splitBytes;
    host =
        new SplitJob.Host(
            map, keyspaces, replicas, copiesLeaseTimes, line -> observer.accept(line));
  }

  /// Reports the end of each split that this node drives, one line each. On the loop.
  public void observe(Consumer<String> observer) {
    env.loop().post(() -> this.observer = observer);
  }

  /// Begins a split, unless the shard is being split. Any thread may call it.
  public void begin(long shard, Reply<ShardMap> reply) {
    begin(map -> SplitPlans.begin(map, shard), reply);
  }

  private void begin(Function<ShardMap, ShardMapUpdate> edit, Reply<ShardMap> reply) {
    var keyspaces = host.keyspaces();
    keyspaces.map(
        RequestStep.of(
            reply,
            map -> {
              try {
                // A refused split must not raise the stored feature level.
                var _ = edit.apply(map);
              } catch (ConcordException refused) {
                reply.failed(refused);
                return;
              }
              keyspaces.whenGrowthEnabled(() -> keyspaces.change(edit, reply), reply::failed);
            }));
  }

  /// Ends a split that is not complete. Any thread may call it.
  public void cancel(long shard, Reply<ShardMap> reply) {
    host.keyspaces().change(map -> SplitPlans.cancel(map, shard), reply);
  }

  /// Whether a shard of an earlier map is being split, or has gone since. On the loop.
  public boolean isSplit(long shard) {
    var map = host.map().get();
    return map.wasDropped(shard) || !SplitPlans.halves(map, shard).isEmpty();
  }

  static boolean leads(ShardContext shard) {
    return shard.writes().steps().leadership().here();
  }

  /// Drives the running splits. On the loop, as are the following methods.
  @Override
  public void sweep() {
    var map = host.map().get();
    for (var half : map.reserved()) {
      var parent = host.replicas().apply(half.parent());
      if (parent != null && leads(parent.context())) {
        jobs.computeIfAbsent(
            half.parent(), id -> new SplitJob(host, parent.context(), SplitPlans.halves(map, id)));
        parents.putIfAbsent(half.parent(), false);
      }
    }
    jobs.values().stream().filter(job -> !job.isCurrent()).forEach(SplitJob::end);
    jobs.values().removeIf(job -> !job.isCurrent());
    jobs.values().forEach(job -> job.step(true));
    List.copyOf(parents.keySet()).forEach(this::reopen);
    attemptedNanos.values().removeIf(nanos -> env.clock().nanos() - nanos > RETRY.toNanos());
  }

  /// Does the periodic work for a replica of a sharded keyspace.
  public void sweep(ShardContext shard) {
    if (!leads(shard)) {
      return;
    }
    if (shard.state().tables().split().isRunning()) {
      parents.putIfAbsent(shard.group(), false);
    } else if (isIncompleteHalf(shard)) {
      reportIncomplete(shard.group());
    } else if (splitBytes > 0
        && shard.state().roleRefusal() == null
        && keyBytes(shard) > splitBytes) {
      splitLarge(shard);
    }
  }

  private boolean isIncompleteHalf(ShardContext local) {
    var shard = local.leadsAfterRecovery() ? host.map().get().shard(local.group()) : null;
    return shard != null
        && shard.parent() != 0
        && !shard.reserved()
        && !local.state().tables().split().isFilled();
  }

  private void reportIncomplete(long id) {
    if (attemptedNanos.putIfAbsent(id, env.clock().nanos()) == null) {
      observer.accept(
          "shard %d of keyspace %s serves nothing: an unsafe recovery has lost the end of its split. Recover another member instead, or run `concord backup restore --replace` for the keyspace"
              .formatted(id, host.map().get().nameOfShard(id)));
    }
  }

  /// Ends the phases of a parent whose split was cancelled.
  private void reopen(long id) {
    var local = host.replicas().apply(id);
    if (jobs.containsKey(id) || parents.getOrDefault(id, false)) {
      return;
    }
    if (local == null
        || !leads(local.context())
        || !local.context().state().tables().split().isRunning()
        || host.map().get().wasDropped(id)) {
      parents.remove(id);
      return;
    }
    long lower = local.context().state().tables().split().lowerHalf();
    parents.put(id, true);
    Runnable done = () -> parents.put(id, false);
    // The map of this node may be older than the split.
    host.keyspaces()
        .map(
            Reply.from(
                map -> {
                  if (map.shard(id) != null && SplitPlans.halves(map, id).isEmpty()) {
                    local
                        .context()
                        .writes()
                        .submit(
                            new SplitCommand.Advance(lower, SplitCommand.Phase.CANCELLED),
                            done,
                            _ -> done.run());
                  } else {
                    done.run();
                  }
                },
                _ -> done.run()));
  }

  /// One automatic split runs at a time in the cluster.
  private void splitLarge(ShardContext local) {
    var map = host.map().get();
    long id = local.group();
    var shard = map.shard(id);
    if (shard == null
        || !map.reserved().isEmpty()
        || attemptedNanos.putIfAbsent(id, env.clock().nanos()) != null) {
      return;
    }
    Consumer<String> refused =
        why ->
            observer.accept(
                "shard %d of keyspace %s exceeds --shard-split-bytes: %s"
                    .formatted(id, map.nameOfShard(id), why));
    if (!isDivisible(map, shard, local.state().store())) {
      refused.accept("one half would get nearly all keys, so it is not split");
      return;
    }
    begin(
        now -> {
          if (!now.reserved().isEmpty()) {
            throw new ConcordException(ErrorCode.SHARD_MAP_CHANGED);
          }
          return SplitPlans.begin(now, id);
        },
        Reply.from(
            _ -> {},
            why -> {
              if (why.code().kind() == ErrorCode.Kind.UNAVAILABLE) {
                attemptedNanos.remove(id);
              } else {
                refused.accept(String.valueOf(why.getMessage()));
              }
            }));
  }

  private static boolean isDivisible(ShardMap map, ShardDescriptor shard, MvccStore store) {
    var buckets =
        new HashBuckets(Objects.requireNonNull(map.keyspace(shard.keyspace())).partitioning());
    var keys = PartialCopy.sample(store, SAMPLED_KEYS);
    long lower =
        keys.stream().filter(key -> buckets.bucket(key) < SplitPlans.middle(shard)).count();
    return Math.min(lower, keys.size() - lower) > SMALLEST_HALF * keys.size();
  }

  /// No job reads a state any more, because this node stops.
  @Override
  public void stop() {
    jobs.values().forEach(SplitJob::end);
  }

  private long keyBytes(ShardContext shard) {
    var replica = host.replicas().apply(shard.group());
    return replica == null ? 0 : replica.quota().keyBytes();
  }
}
