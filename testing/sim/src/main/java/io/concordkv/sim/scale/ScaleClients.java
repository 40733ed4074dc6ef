package io.concordkv.sim.scale;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/// Clients that each send a write as soon as their last one has ended. Keys are random and new.
///
/// They call the same nodes as the Java client: a put goes to the leader of its shard, and a commit
/// over two shards to the client's own node.
final class ScaleClients {
  private static final long COMMIT_MILLIS = 10_000;
  private static final Bytes VALUE = Bytes.wrap(new byte[64]);

  private final ScaleCluster cluster;
  private final SplittableRandom chance;
  private final int twoShardPercent;
  private long completed;
  private long failed;

  /// @param twoShardPercent the share of the writes that are commits over two shards
  ScaleClients(ScaleCluster cluster, SplittableRandom chance, int twoShardPercent) {
    this.cluster = cluster;
    this.chance = chance;
    this.twoShardPercent = twoShardPercent;
  }

  /// Starts `count` more clients for each node.
  void add(int count) {
    for (var node : cluster.nodes()) {
      for (int i = 0; i < count; i++) {
        write(node);
      }
    }
  }

  /// The number of successful writes so far.
  long completed() {
    return completed;
  }

  long failed() {
    return failed;
  }

  private void write(Node own) {
    var key = randomKey();
    if (chance.nextInt(100) < twoShardPercent) {
      own.transactions()
          .commit(commit(key), next(own, outcome -> outcome instanceof CommitOutcome.Committed));
    } else {
      cluster.leader(key).write(put(key), next(own, _ -> true));
    }
  }

  private <T> Reply<T> next(Node own, Predicate<T> succeeded) {
    return Reply.from(answer -> ended(own, succeeded.test(answer)), _ -> ended(own, false));
  }

  private void ended(Node own, boolean succeeded) {
    if (succeeded) {
      completed++;
    } else {
      failed++;
    }
    write(own);
  }

  /// A commit that writes `key`, and a key of another shard.
  private CommitRequest commit(Bytes key) {
    var other = randomKey();
    while (cluster.leader(other).id() == cluster.leader(key).id()) {
      other = randomKey();
    }
    var writes = List.<Operation>of(put(key), put(other));
    var part =
        new CommitRequest.Part(cluster.keyspace(), Principal.NOBODY, List.of(), List.of(), writes);
    var idempotencyKey = new byte[CommitRequest.KEY_BYTES];
    chance.nextBytes(idempotencyKey);
    return CommitRequest.withoutAge(
        List.of(part), Priority.NORMAL, null, Bytes.wrap(idempotencyKey), false, COMMIT_MILLIS);
  }

  private Bytes randomKey() {
    return Bytes.of(Long.toHexString(chance.nextLong()));
  }

  private static Operation.Put put(Bytes key) {
    return new Operation.Put(key, VALUE, 0, false, false, false);
  }
}
