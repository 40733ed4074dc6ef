package io.concordkv.node.transaction;

import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.txn.TransactionId;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Settles transactions with several writing participants after their coordinator was dropped, at
/// the leader of one participant. It polls all shards, since an intent does not name the others.
///
/// | findings | result |
/// |---|---|
/// | any shard has a copy of the record | commit |
/// | all shards have responded without one | abort |
/// | all shards have responded without an intent | the copy here is deleted |
///
/// All participants reach the same outcome. A shard responds only behind a fence, so it can later
/// learn of a commit only from another shard in the poll. The first such shard had its copy before
/// its own fence, and reports it. If a shard of the poll is dropped, the poll begins again.
final class OrphanedCommits {
  private static final long PERIOD_NANOS = 100_000_000;

  private final StoredTransactions state;
  private final ShardPolls polls;
  private final RecordCopies copies;
  private final BiConsumer<TransactionId, Boolean> resolve;

  /// The running round of questions, or null.
  private @Nullable Round round;

  /// The time of the next look.
  private long nextNanos;

  /// A poll of `shards` about `orphans`.
  private record Round(ShardPolls.Poll poll, List<Long> shards, List<TransactionId> orphans) {}

  /// @param resolve ends an intent. Its flag tells whether the transaction has committed
  OrphanedCommits(
      StoredTransactions state,
      ShardPolls polls,
      RecordCopies copies,
      long nowNanos,
      BiConsumer<TransactionId, Boolean> resolve) {
    this.state = state;
    this.polls = polls;
    this.copies = copies;
    this.resolve = resolve;
    nextNanos = nowNanos;
  }

  /// @param map not older than the fence of the shard
  void time(ShardMap map, long nowNanos) {
    if (nowNanos - nextNanos < 0) {
      return;
    }
    nextNanos = nowNanos + PERIOD_NANOS;
    if (round != null && (round.shards.stream().anyMatch(map::wasDropped) || settle(round))) {
      round.poll.end();
      round = null;
    } else if (round == null) {
      round = begin(map);
    }
  }

  private @Nullable Round begin(ShardMap map) {
    var orphans =
        Stream.concat(state.intents().stream(), state.copies().stream())
            .filter(id -> id.hasSeveralWriters() && map.wasDropped(id.shard()))
            .toList();
    if (orphans.isEmpty()) {
      return null;
    }
    var coordinators = orphans.stream().map(TransactionId::shard).distinct().toList();
    var shards = map.shards().stream().map(ShardDescriptor::id).toList();
    var poll = polls.begin(map.version(), coordinators);
    poll.ask(new TreeSet<>(shards));
    return new Round(poll, shards, orphans);
  }

  /// Draws the conclusions from the findings so far.
  ///
  /// @return whether all shards have responded
  private boolean settle(Round current) {
    var silent = new TreeSet<>(current.shards);
    silent.removeIf(shard -> current.poll.of(shard) != null);
    var committed = current.poll.committed();
    var pending = current.poll.pending(current.shards);
    for (var id : current.orphans) {
      if (state.hasIntent(id) && (committed.contains(id) || silent.isEmpty())) {
        resolve.accept(id, committed.contains(id));
      } else if (silent.isEmpty() && !pending.contains(id)) {
        copies.release(id);
      }
    }
    current.poll.ask(silent);
    return silent.isEmpty();
  }
}
