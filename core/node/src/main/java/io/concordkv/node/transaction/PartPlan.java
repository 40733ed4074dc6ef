package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The parts of a commit in the order of their shards: first by the [#order] of the keyspaces, then
/// by key range.
///
/// @param origins where the conditions of the parts come from, in the same order
record PartPlan(List<TransactionPart> parts, List<Origin> origins) {
  /// The source of the conditions of a part.
  ///
  /// @param places for each condition its place in the requested part, reads before compares
  record Origin(int keyspace, List<Integer> places) {}

  /// Finds the shards. Fails with a [ConcordException] that names the reason if a keyspace cannot
  /// take part.
  static PartPlan of(CommitRequest request, ShardMap map, ShardRouters routers) {
    var divided = new ArrayList<ShardPart>();
    for (var part :
        request.parts().stream()
            .sorted(Comparator.comparing(CommitRequest.Part::keyspace, order(map)))
            .toList()) {
      divided.addAll(divided(part, request.isSingleAdd(), map, routers));
    }
    if (divided.size() > Transactions.MAX_SHARDS) {
      throw new ConcordException(
          ErrorCode.TRANSACTION_LIMIT,
          ("%s: at most %d shards, not %d: a range can need all shards of its keyspace, whereas"
                  + " keys with the same {tag} share one shard with --by=hash:tag")
              .formatted(
                  ErrorCode.TRANSACTION_LIMIT.message(), Transactions.MAX_SHARDS, divided.size()));
    }
    return new PartPlan(
        divided.stream().map(ShardPart::part).toList(),
        divided.stream().map(ShardPart::origin).toList());
  }

  /// The order of keyspaces, by their ids, in all commits. The last one of a commit coordinates it:
  /// the one with the most copies, and among these the newest.
  ///
  /// The order never changes, so a commit that is sent again finds its outcome. Therefore the
  /// copies at the creation count, and only those of ranked keyspaces. All others come behind them,
  /// in the order that older releases use.
  static Comparator<Integer> order(ShardMap map) {
    return Comparator.<Integer>comparingInt(id -> copies(map, id)).thenComparingInt(id -> id);
  }

  private static int copies(ShardMap map, int id) {
    var keyspace = map.keyspace(id);
    return keyspace != null && keyspace.ranked()
        ? map.shardsOf(id).getFirst().firstCopies()
        : Integer.MAX_VALUE;
  }

  private static List<ShardPart> divided(
      CommitRequest.Part part, boolean singleAdd, ShardMap map, ShardRouters routers) {
    var keyspace = map.keyspace(part.keyspace());
    if (keyspace == null || keyspace.isHidden()) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    if (keyspace.closing()) {
      throw new ConcordException(ErrorCode.KEYSPACE_CLOSING);
    }
    if (!singleAdd && !keyspace.settings().transactions()) {
      throw new ConcordException(ErrorCode.KEYSPACE_WITHOUT_TRANSACTIONS);
    }
    return keyspace.isSharded()
        ? ShardPart.divide(part, routers.of(map, keyspace))
        : List.of(ShardPart.whole(map.shardsOf(keyspace.id()).getFirst().id(), part));
  }

  /// The outcome after a condition of a shard was false.
  ///
  /// @param index the place of the condition in its part; -1: unknown
  CommitOutcome.Failed failed(TransactionRank rank, long shard, int index) {
    for (int i = 0; i < parts.size(); i++) {
      if (parts.get(i).shard() == shard) {
        var places = origins.get(i).places();
        return new CommitOutcome.Failed(
            rank,
            origins.get(i).keyspace(),
            index >= 0 && index < places.size() ? places.get(index) : -1);
      }
    }
    return new CommitOutcome.Failed(rank, 0, -1);
  }
}
