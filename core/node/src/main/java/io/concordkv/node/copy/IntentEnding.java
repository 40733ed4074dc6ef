package io.concordkv.node.copy;

import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.txn.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// One round in which a promotion ends intents. An intent commits exactly if a shard of the cut has
/// the record of its transaction.
///
/// @param elsewhere the transactions with a record in shards that a restore leaves out
/// @param cut all shards of the copy, which have replayed their items
record IntentEnding(
    CopyContext context,
    ShardCalls shards,
    long stamp,
    List<TransactionId> elsewhere,
    Map<DestinationShard, JournalStatus> cut) {
  static boolean isDue(Map<DestinationShard, JournalStatus> cut) {
    return cut.values().stream().anyMatch(each -> each.intents() > 0);
  }

  /// @param floor the least revision of the changes, or 0 if revisions continue
  void run(long floor, Completion<Boolean> reply) {
    var open =
        cut.entrySet().stream()
            .filter(each -> each.getValue().intents() > 0)
            .map(each -> each.getKey().local())
            .toList();
    if (floor == 0) {
      end(open, reply);
      return;
    }
    var bump = new JournalCommand.Bump(stamp, floor);
    shards.submit(open, bump, reply.after(_ -> end(open, reply)));
  }

  private void end(List<Long> open, Completion<Boolean> reply) {
    FanOut.<Long, List<TransactionId>>all(
        cut.keySet().stream().map(DestinationShard::local).toList(),
        shards::decided,
        reply.after(records -> {
          var committed =
              Stream.concat(elsewhere.stream(), records.values().stream().flatMap(List::stream))
                  .toList();
          context.env().reached("backup/settling");
          FanOut.<Long, JournalStatus>all(
              open,
              (id, each) -> shards.settle(id, stamp, committed, each),
              reply.after(_ -> reply.done(true)));
        }));
  }
}
