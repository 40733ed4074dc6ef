package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Alarm;
import io.concordkv.sim.cluster.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/// An operator who ends the alarm `NOSPACE`, mostly after making room: by a compaction, and by
/// deletions before it.
final class SpaceOperator {
  private static final long MAX_PAUSE_NANOS = Duration.ofSeconds(2).toNanos();

  private final SimClients world;
  private final SplittableRandom chance;

  SpaceOperator(SimClients world, SplittableRandom chance) {
    this.world = world;
    this.chance = chance;
  }

  void start() {
    world.after(chance.nextLong(MAX_PAUSE_NANOS), this::look);
  }

  private void look() {
    if (world.stopped()) {
      return;
    }
    start();
    var up = world.up();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size()));
    var running = node == null ? null : node.up();
    if (node != null && running != null) {
      running
          .defaultShard()
          .alarms()
          .list(
              Reply.from(
                  (Answer<List<Alarm>> answer) ->
                      answer.value().forEach(alarm -> end(node, running, alarm)),
                  (ConcordException _) -> {}));
    }
  }

  private void end(SimNode node, Node running, Alarm alarm) {
    if (chance.nextInt(3) == 0) {
      var all = Span.prefix(RequestGenerator.PREFIX.plus(Bytes.of("run/")));
      world.write(node, running, new Operation.DeleteRange(all, false));
    }
    if (chance.nextInt(4) > 0) {
      world.compact(node, running, world.reads().acknowledged(), chance.nextBoolean());
    }
    running.defaultShard().alarms().end(alarm, Reply.from(_ -> {}, _ -> {}));
  }
}
