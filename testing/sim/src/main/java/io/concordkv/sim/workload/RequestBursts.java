package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.cluster.SimNode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Bursts of requests without a client that waits for responses. Writes quickly make the log of one
/// leader long.
final class RequestBursts {
  /// Client number of these calls in the history, above the numbers of all other clients.
  private static final int CLIENT = 1000;

  private final SimClients world;
  private final List<Write> open = new ArrayList<>();

  private record Write(String key, KeyAction action, long invoked) {}

  RequestBursts(SimClients world) {
    this.world = world;
  }

  void write(SimNode node, int count, SplittableRandom chance) {
    for (int i = 0; i < count; i++) {
      var up = node.up();
      if (up == null) {
        return;
      }
      long value = world.freshValue();
      var write = new Write(world.key(chance), new KeyAction.Put(value), world.history().now());
      var put =
          new Operation.Put(
              Bytes.of(write.key), Bytes.of(Long.toString(value)), 0, false, false, false);
      open.add(write);
      var ask = world.writes().ask(put, node.id());
      up.defaultShard()
          .write(put, world.answers(ask, _ -> answered(write), code -> failed(write, code)));
    }
  }

  /// Sends linearizable reads. They must not return older data than any earlier response.
  void read(SimNode node, int count, SplittableRandom chance) {
    for (int i = 0; i < count; i++) {
      var up = node.up();
      if (up == null) {
        return;
      }
      var ask = world.reads().linearizable(node.name(), node.id());
      var query = RangeQuery.of(Span.of(Bytes.of(world.key(chance))));
      up.defaultShard()
          .range(
              query,
              false,
              AsUser.root(
                  (Answer<Result.Ranged> answer) -> {
                    world.reads().ranged(ask, query, answer);
                    world.reads().acknowledged(answer.header().revision());
                  },
                  (ConcordException _) -> {}));
    }
  }

  /// Records that all open writes have no response, when none can arrive any more.
  void giveUp() {
    for (var write : open) {
      world.history().unanswered(CLIENT, write.key, write.action, write.invoked);
    }
    open.clear();
  }

  private void answered(Write write) {
    open.remove(write);
    world
        .history()
        .answered(CLIENT, write.key, write.action, new CallOutcome.Done(), write.invoked);
  }

  private void failed(Write write, ErrorCode code) {
    open.remove(write);
    if (!SimClient.neverApplied(code)) {
      world.history().unanswered(CLIENT, write.key, write.action, write.invoked);
    }
  }
}
