package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.List;
import java.util.Map;

/// A commit of the model: it writes keys if no version of the compared keys is 3 modulo 4.
///
/// @param number identifies the commit in all its attempts
/// @param writes a part of `keys`
record ModelCommit(int number, List<Integer> keys, List<Integer> writes) {
  static boolean holds(Map<Integer, Integer> versions, int key) {
    return versions.getOrDefault(key, 0) % 4 != 3;
  }

  static int key(Bytes key) {
    return key.at(0);
  }

  Bytes idempotencyKey() {
    return Bytes.wrap(new byte[] {(byte) (number >> 8), (byte) number});
  }

  static int number(Bytes idempotencyKey) {
    return (idempotencyKey.at(0) & 0xff) << 8 | (idempotencyKey.at(1) & 0xff);
  }

  private static Bytes bytes(int key) {
    return Bytes.wrap(new byte[] {(byte) key});
  }

  /// The part of the commit in a shard.
  TransactionPart part(ModelRun run, ModelShard shard) {
    var compares =
        keys.stream()
            .filter(key -> run.shardOf(key).equals(shard))
            .map(key ->
                new Compare(
                    Span.of(bytes(key)),
                    Compare.Target.VERSION,
                    Compare.Result.NOT_EQUAL,
                    3,
                    Bytes.EMPTY))
            .toList();
    var puts =
        writes.stream()
            .filter(key -> run.shardOf(key).equals(shard))
            .<Operation>map(
                key -> new Operation.Put(bytes(key), Bytes.EMPTY, 0, false, false, false))
            .toList();
    return new TransactionPart(
        shard.id(), new Operation.GuardedCommit(compares, puts, List.of()), "", 0);
  }
}
