package io.concordkv.sim.workload;

import io.concordkv.node.HostedShard;
import io.concordkv.node.command.Command;
import io.concordkv.sim.cluster.SimNode;
import java.util.Set;
import java.util.function.Predicate;

/// Log entries without an effect, which show that a shard commits.
public final class EmptyWrites {
  private EmptyWrites() {}

  /// Proposes one in each of `shards` at a node, and removes the shards that apply it there.
  public static void send(SimNode at, Set<Long> shards) {
    send(at, shards, _ -> true);
  }

  /// Proposes an empty write in those of `shards` that have no waiting write: a slow disk could not
  /// store more.
  public static void sendIfIdle(SimNode at, Set<Long> shards) {
    send(at, shards, EmptyWrites::isIdle);
  }

  /// A write that has timed out has left the backlog, but may still wait to be applied.
  private static boolean isIdle(HostedShard shard) {
    var status = shard.replica().status();
    return shard.backlog().writes() == 0 && status.applied() >= status.hardState().committed();
  }

  private static void send(SimNode at, Set<Long> shards, Predicate<HostedShard> ready) {
    var node = at.up();
    var env = at.env();
    if (node != null && env != null && !at.witness()) {
      env.loop()
          .post(() ->
              node.hosted().stream()
                  .filter(shard -> shards.contains(shard.id()) && ready.test(shard))
                  .toList()
                  .forEach(shard ->
                      shard.submit(
                          new Command.SetDowngrade(""), () -> shards.remove(shard.id()), _ -> {})));
    }
  }
}
