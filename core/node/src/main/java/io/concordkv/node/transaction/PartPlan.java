package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.CommitKey;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The parts of a commit in the order of their shards: first by the [#order] of the keyspaces, then
/// by key range. The home shard of a transaction's chosen key comes last instead, so that it
/// coordinates all runs of that transaction.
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
    return of(request, isAlone(request, map), map, routers);
  }

  /// Finds the shards of a commit. Fails with a [ConcordException] that names the reason if a
  /// keyspace cannot take part.
  ///
  /// @param alone whether the keyspaces may lack the setting `transactions`
  static PartPlan of(CommitRequest request, boolean alone, ShardMap map, ShardRouters routers) {
    var divided = new ArrayList<ShardPart>();
    for (var part :
        request.parts().stream()
            .sorted(Comparator.comparing(CommitRequest.Part::keyspace, order(map)))
            .toList()) {
      divided.addAll(divided(part, alone, map, routers));
    }
    if (request.parts().size() > 1
        && request.parts().stream().anyMatch(part -> map.sequencerOf(part.keyspace()) != null)) {
      var code = ErrorCode.KEYSPACE_IS_SHARDED;
      throw new ConcordException(
          code, code.message() + ": a keyspace with a sequencer must be alone in its transaction");
    }
    var claim = request.claim();
    if (claim != null && claim.keyspace() != 0) {
      moveHomeLast(divided, request, claim, map);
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

  /// Whether the commit needs no keyspace with transactions, because it has only one shard.
  private static boolean isAlone(CommitRequest request, ShardMap map) {
    var claim = request.claim();
    var keyspace = map.keyspace(request.parts().getFirst().keyspace());
    boolean whole = request.parts().size() == 1 && keyspace != null && !keyspace.isSharded();
    return whole || (request.isSingleAdd() && (claim == null || claim.keyspace() == 0));
  }

  /// The request has a part for the keyspace of the key, which may be empty.
  private static void moveHomeLast(
      List<ShardPart> divided, CommitRequest request, CommitKey.Claim claim, ShardMap map) {
    var shards = map.shardsOf(claim.keyspace());
    long home =
        shards.stream()
            .filter(shard -> shards.size() == 1 || shard.hasBucket(claim.bucket()))
            .findFirst()
            .orElseThrow(() -> new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND))
            .id();
    for (int i = 0; i < divided.size(); i++) {
      if (divided.get(i).part().shard() == home) {
        divided.add(divided.remove(i));
        return;
      }
    }
    request.parts().stream()
        .filter(part -> part.keyspace() == claim.keyspace())
        .forEach(part -> divided.add(ShardPart.empty(home, part)));
  }

  /// The number of `parts` that would come before the last one, had it not been moved, or -1 if the
  /// map lacks one of their shards.
  static int placeOfLast(List<TransactionPart> parts, ShardMap map) {
    var shards = new ArrayList<ShardDescriptor>();
    for (var part : parts) {
      var shard = map.shard(part.shard());
      if (shard == null) {
        return -1;
      }
      shards.add(shard);
    }
    var last = shards.getLast();
    shards.sort(
        Comparator.comparing(ShardDescriptor::keyspace, order(map))
            .thenComparing(ShardDescriptor::from));
    return shards.indexOf(last);
  }

  /// The order of keyspaces, by their ids, in all commits. The last one of a commit coordinates it:
  /// the one with the most copies, and among these the newest.
  ///
  /// The order never changes, so a commit that is sent again finds its outcome. Therefore the
  /// copies at the creation count, and only those of ranked keyspaces. All others, such as those
  /// stored by format 2, come after them in the order of their ids.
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
      CommitRequest.Part part, boolean alone, ShardMap map, ShardRouters routers) {
    var keyspace = map.keyspace(part.keyspace());
    if (keyspace == null || keyspace.isHidden()) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    if (keyspace.closing()) {
      throw new ConcordException(ErrorCode.KEYSPACE_CLOSING);
    }
    if (!alone && !keyspace.settings().transactions()) {
      var code = ErrorCode.KEYSPACE_WITHOUT_TRANSACTIONS;
      throw new ConcordException(code, code.message() + ": " + keyspace.name());
    }
    return keyspace.isSharded()
        ? ShardPart.divide(part, routers.of(map, keyspace))
        : List.of(ShardPart.whole(map.shardsOf(keyspace.id()).getFirst().id(), part));
  }

  /// The outcome after a condition of a shard was false.
  ///
  /// @param index the place of the condition in its part, or -1 if it is unknown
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
