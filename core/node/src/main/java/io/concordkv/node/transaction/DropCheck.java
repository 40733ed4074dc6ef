package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds out whether a closing keyspace can be deleted without the loss of a commit in other
/// keyspaces. Each of its shards needs one of two proofs. Both rest on fences ([DropFence]), so
/// they stay true.
///
/// - The shard itself reports that it can commit no more, and that no participant needs an outcome.
/// - It does not respond, but all possible participants report that they have no intent of it. They
///   first apply each transaction that any shard knows as committed.
public final class DropCheck {
  /// Maximum number of transactions or keyspaces that an error names.
  private static final int MAX_NAMED = 10;

  private final Supplier<ShardMap> map;
  private final ShardMap closed;
  private final KeyspaceDescriptor keyspace;
  private final List<Long> own;
  private final ShardPolls.Poll poll;

  /// The shards of keyspaces for which this one may have coordinated a commit. Their present
  /// setting proves nothing: it can be turned off while a commit is open.
  private final List<Long> participants;

  /// @param closed a map in which the keyspace is closing
  DropCheck(
      ShardPolls polls, Supplier<ShardMap> map, ShardMap closed, KeyspaceDescriptor keyspace) {
    this.map = map;
    this.closed = closed;
    this.keyspace = keyspace;
    own = shards(closed, keyspace).toList();
    var order = PartPlan.order(closed);
    participants =
        closed.keyspaces().stream()
            .filter(each -> order.compare(each.id(), keyspace.id()) < 0)
            .flatMap(each -> shards(closed, each))
            .toList();
    // If no keyspace has transactions, none begins, so no fence is needed.
    poll = polls.begin(closed.hasTransactions() ? closed.version() : 0, own);
  }

  private static Stream<Long> shards(ShardMap map, KeyspaceDescriptor keyspace) {
    return map.shardsOf(keyspace.id()).stream().map(ShardDescriptor::id);
  }

  /// Asks the shards whose findings do not permit the deletion yet.
  ///
  /// @param others whether to ask the participants if a shard of the keyspace has not responded
  public void ask(boolean others) {
    var asked = new TreeSet<Long>();
    own.stream().filter(shard -> isSilent(shard) || owes(shard)).forEach(asked::add);
    if (others && own.stream().anyMatch(this::isSilent)) {
      remaining().filter(shard -> isSilent(shard) || !pending(shard).isEmpty()).forEach(asked::add);
    }
    poll.ask(asked);
  }

  private boolean isSilent(long shard) {
    return poll.of(shard) == null;
  }

  private boolean owes(long shard) {
    var found = poll.of(shard);
    return found != null && found.owed() > 0;
  }

  /// The participants that are not being dropped themselves.
  private Stream<Long> remaining() {
    var now = map.get();
    return participants.stream().filter(shard -> !now.wasDropped(shard) && !now.isClosing(shard));
  }

  /// The pending transactions in a participant whose coordinator does not respond.
  private List<TransactionId> pending(long shard) {
    return poll.pending(List.of(shard)).stream().filter(id -> isSilent(id.shard())).toList();
  }

  /// The reason why the keyspace must not be deleted yet, or null if there is none.
  ///
  /// @param late whether all shards with a quorum had time to respond
  public @Nullable ConcordException obstacle(boolean late) {
    if (own.stream().anyMatch(this::isSilent)) {
      var reasons = new ArrayList<String>();
      var doubts =
          remaining()
              .flatMap(shard -> pending(shard).stream().map(id -> id + " in " + name(shard)))
              .toList();
      if (!doubts.isEmpty()) {
        reasons.add("only it knows the outcome of the transactions " + some(doubts));
      }
      // The failure of a keyspace that never had transactions must not hold a drop.
      var silent =
          remaining()
              .filter(this::isSilent)
              .filter(shard -> !late || (keyspace.mayHaveCommits() && mayHaveCommits(shard)))
              .map(this::name)
              .distinct()
              .toList();
      if (!silent.isEmpty()) {
        reasons.add("keyspaces that may wait for its outcomes do not respond: " + some(silent));
      }
      if (!reasons.isEmpty()) {
        return inDoubt(String.join("; ", reasons));
      }
    }
    return own.stream().anyMatch(this::owes)
        ? new ConcordException(ErrorCode.KEYSPACE_HAS_COMMITS)
        : null;
  }

  private boolean mayHaveCommits(long shard) {
    var descriptor = closed.shard(shard);
    var owner = descriptor == null ? null : closed.keyspace(descriptor.keyspace());
    return owner != null && owner.mayHaveCommits();
  }

  private ConcordException inDoubt(String reason) {
    return new ConcordException(
        ErrorCode.KEYSPACE_IN_DOUBT,
        ("%s: %s. Start its members, and the deletion continues by itself. If they are lost,"
                + " `concord keyspace drop %s --force` deletes it; a commit that no other keyspace"
                + " has applied is then undone, even if it was acknowledged")
            .formatted(ErrorCode.KEYSPACE_IN_DOUBT.message(), reason, keyspace.name()));
  }

  /// The transactions whose outcome the deletion may lose, as far as shards have responded.
  public List<TransactionId> unsettled() {
    var unsettled = poll.pending(remaining().toList());
    unsettled.removeAll(poll.committed());
    own.stream()
        .filter(this::owes)
        .flatMap(shard ->
            Objects.requireNonNull(poll.of(shard)).committed().stream()
                .filter(id -> id.shard() == shard))
        .forEach(unsettled::add);
    return List.copyOf(unsettled);
  }

  private String name(long shard) {
    return map.get().nameOfShard(shard);
  }

  private static String some(List<String> all) {
    var named = String.join(", ", all.subList(0, Math.min(MAX_NAMED, all.size())));
    return all.size() > MAX_NAMED ? named + " and " + (all.size() - MAX_NAMED) + " more" : named;
  }
}
