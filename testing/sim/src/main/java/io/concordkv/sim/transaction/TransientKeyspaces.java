package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.transaction.ObservedTransaction.Outcome;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;

/// Keyspaces that take part in transactions until they are dropped. They have no accounts, so the
/// sum of the remaining keyspaces stays 0.
///
/// A forced drop may undo an acknowledged commit, but only in all remaining keyspaces alike.
public final class TransientKeyspaces {
  private static final String PREFIX = "transient";
  private static final String FORCED = "-forced";
  private static final int WRITES = 3;
  private static final int FALSE_ONE_IN = 8;

  private final SplittableRandom chance;

  /// The transactions that a forced drop may undo.
  private final TreeSet<Long> undoable = new TreeSet<>();

  TransientKeyspaces(SplittableRandom chance) {
    this.chance = chance;
  }

  /// @param forced whether the keyspace may be dropped by force
  public static String name(int number, boolean forced) {
    return PREFIX + number + (forced ? FORCED : "");
  }

  /// More parts for a transaction: one in most transient keyspaces of the map.
  List<CommitRequest.Part> parts(long transaction, ShardMap map) {
    return map.keyspaces().stream()
        .filter(each -> each.name().startsWith(PREFIX) && isOpen(map, each.id()))
        .filter(_ -> chance.nextInt(4) > 0)
        .limit(2)
        .map(each -> part(transaction, each))
        .toList();
  }

  private CommitRequest.Part part(long transaction, KeyspaceDescriptor keyspace) {
    if (keyspace.name().endsWith(FORCED)) {
      undoable.add(transaction);
    }
    var writes =
        IntStream.range(0, WRITES)
            .mapToObj(i -> Bytes.of(transaction + "/" + i))
            .<Operation>map(key -> new Operation.Put(key, Bytes.EMPTY, 0, false, false, false))
            .toList();
    var missing = Span.of(Bytes.of("missing"));
    var exists =
        new Compare(missing, Compare.Target.VERSION, Compare.Result.GREATER, 0, Bytes.EMPTY);
    List<Compare> compares = chance.nextInt(FALSE_ONE_IN) == 0 ? List.of(exists) : List.of();
    return new CommitRequest.Part(keyspace.id(), Principal.CLUSTER, List.of(), compares, writes);
  }

  /// Whether the keyspace accepts commits.
  static boolean isOpen(ShardMap map, int keyspace) {
    var known = map.keyspace(keyspace);
    return known != null && !known.closing() && known.settings().transactions();
  }

  /// What a client can rely on after it has got `outcome`.
  Outcome promised(long transaction, Outcome outcome) {
    return outcome == Outcome.COMMITTED && undoable.contains(transaction)
        ? Outcome.UNKNOWN
        : outcome;
  }
}
