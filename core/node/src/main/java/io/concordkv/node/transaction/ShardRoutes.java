package io.concordkv.node.transaction;

import io.concordkv.base.env.Scheduler;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardNotes;
import io.concordkv.node.transaction.TransactionFrames.Attempt;
import io.concordkv.node.transaction.TransactionFrames.AttemptLimit;
import io.concordkv.node.transaction.TransactionFrames.Content;
import io.concordkv.node.transaction.TransactionFrames.Envelope;
import io.concordkv.node.transaction.TransactionFrames.ForShard;
import io.concordkv.node.transaction.TransactionFrames.OfLocks;
import io.concordkv.node.transaction.TransactionFrames.Result;
import io.concordkv.transport.Transport;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.ShardTransactions;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionPart;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends the messages of transactions to the nodes that lead shards, as far as this node knows
/// them. Without a replica of a shard, it uses the sender of the latest message from the leader, or
/// asks the nodes of the placement one after the other. These pass a message on to the leader.
final class ShardRoutes
    implements CommitGateway.Coordinators, LockGateway.Leaders, LedShard.Sender {
  private final Scheduler loop;
  private final long self;
  private final Supplier<ShardMap> map;
  private final LongFunction<@Nullable LocalShard> shards;
  private final Transport transport;
  private final long roundTripNanos;
  private final BiConsumer<Long, Envelope> receiver;

  /// The last known leaders of shards without a replica here.
  private final ShardNotes<Long> learned;

  /// The index of the last node that was guessed as a leader.
  private int nextNode;

  /// @param receiver gets the messages to this node, with their shards
  ShardRoutes(
      Scheduler loop,
      long self,
      Supplier<ShardMap> map,
      LongFunction<@Nullable LocalShard> shards,
      Transport transport,
      long roundTripNanos,
      BiConsumer<Long, Envelope> receiver) {
    this.loop = loop;
    this.self = self;
    this.map = map;
    this.shards = shards;
    this.transport = transport;
    this.roundTripNanos = roundTripNanos;
    this.receiver = receiver;
    learned = new ShardNotes<>(id -> map.get().wasDropped(id));
  }

  /// The node to which a message for the leader of `shard` goes, or 0 if it is unknown.
  private long leader(long shard) {
    var local = shards.apply(shard);
    if (local != null && local.steps().leadership().leader() != 0) {
      return local.steps().leadership().leader();
    }
    var known = learned.get(shard);
    if (known != null) {
      return known;
    }
    var descriptor = map.get().shard(shard);
    if (descriptor == null || descriptor.placement().isEmpty()) {
      return 0;
    }
    var nodes = descriptor.placement();
    nextNode = (nextNode + 1) % nodes.size();
    return nodes.get(nextNode);
  }

  /// The nodes of which one leads the shard or knows its leader, if it has one.
  List<Long> candidates(long shard) {
    var local = shards.apply(shard);
    long leader = local == null ? 0 : local.steps().leadership().leader();
    var descriptor = map.get().shard(shard);
    if (leader != 0) {
      return List.of(leader);
    }
    // The replicas may still be on their way from the founders to the placement.
    return descriptor == null
        ? List.of()
        : Stream.concat(descriptor.placement().stream(), descriptor.founders().stream())
            .distinct()
            .toList();
  }

  /// Whether the replica here knows another leader than `node`.
  @Override
  public boolean replaced(long shard, long node) {
    var local = shards.apply(shard);
    long leader = local == null ? 0 : local.steps().leadership().leader();
    return leader != 0 && leader != node;
  }

  @Override
  public @Nullable String outage(List<TransactionPart> parts) {
    for (var part : parts) {
      var shard = map.get().shard(part.shard());
      var keyspace = shard == null ? null : map.get().keyspace(shard.keyspace());
      var local = shards.apply(part.shard());
      boolean leaderless = local != null && local.steps().leadership().leader() == 0;
      if (shard != null && keyspace != null && (leaderless || shard.lacksMajority(this::reaches))) {
        return "shard %d of keyspace %s is unavailable: `concord shard list` shows its members"
            .formatted(shard.id(), keyspace.name());
      }
    }
    return null;
  }

  @Override
  public boolean isCutOff(List<TransactionPart> parts) {
    for (var part : parts) {
      var shard = shards.apply(part.shard()) == null ? map.get().shard(part.shard()) : null;
      var known = shard == null ? null : learned.get(shard.id());
      if (shard != null
          && shard.lacksMajority(this::reaches)
          && (known == null || !reaches(known))
          && candidates(shard.id()).stream().noneMatch(node -> node != self && reaches(node))) {
        return true;
      }
    }
    return false;
  }

  private boolean reaches(long node) {
    return node == self || transport.connected(node);
  }

  /// `node` has sent a message as the leader of `shard`.
  void learn(long shard, long node) {
    if (shards.apply(shard) == null && map.get().shard(shard) != null) {
      learned.put(shard, node);
    } else {
      learned.remove(shard);
    }
  }

  /// The known leader did not respond.
  @Override
  public void silent(long shard) {
    learned.remove(shard);
  }

  @Override
  public long send(long shard, long number, long limitMillis, CommitAttempt attempt) {
    // An older coordinator has other usual times with a round trip.
    if (roundTripNanos > 0
        || ShardTransactions.isShort(attempt, limitMillis)
        || limitMillis > attempt.usualNanos(0) / 1_000_000) {
      var _ = sendToLeader(shard, new AttemptLimit(number, limitMillis));
    }
    return sendToLeader(shard, new Attempt(number, attempt));
  }

  @Override
  public void send(long shard, LockMessage message) {
    var _ = sendToLeader(shard, new OfLocks(message));
  }

  @Override
  public void send(LedShard from, long shard, TransactionMessage message) {
    if (map.get().wasDropped(shard)) {
      loop.post(() -> answerForDropped(from, shard, message));
    } else {
      long node = sendToLeader(shard, new ForShard(message, from.position()));
      if (node != 0 && node != self && !transport.connected(node)) {
        silent(shard);
      }
    }
  }

  @Override
  public void sendToGateway(long from, long node, LockMessage message) {
    sendToNode(node, from, new OfLocks(message));
  }

  /// Passes a message on to the leader. Nodes with different knowledge would otherwise send it back
  /// and forth, so this happens once.
  void forward(long shard, Envelope envelope) {
    // Two outdated notes could lose a repeated message for ever. The placement is current.
    learned.remove(shard);
    long leader = leader(shard);
    if (!envelope.forwarded() && leader != 0 && leader != self) {
      var forwarded = new Envelope(envelope.sender(), true, envelope.content());
      transport.send(leader, TransactionFrames.encode(shard, forwarded));
    } else if (envelope.content() instanceof Attempt(var number, _)) {
      sendToNode(envelope.sender(), shard, new Result(number, new AttemptResult.Interrupted()));
    } else if (envelope.content() instanceof OfLocks(LockMessage.Request(var lock))) {
      var moved = new LockMessage.Answer(lock.number(), new LockAnswer.Moved());
      sendToNode(envelope.sender(), shard, new OfLocks(moved));
    }
  }

  /// @return the receiver, or 0 if no leader is known
  long sendToLeader(long shard, Content content) {
    long leader = leader(shard);
    if (leader != 0) {
      sendToNode(leader, shard, content);
    }
    return leader;
  }

  void sendToNode(long node, long shard, Content content) {
    var envelope = new Envelope(self, false, content);
    if (node == self) {
      loop.post(() -> receiver.accept(shard, envelope));
    } else {
      transport.send(node, TransactionFrames.encode(shard, envelope));
    }
  }

  /// A dropped shard cannot respond. It has nothing to resolve, and its transactions are aborted,
  /// unless other participants may have applied them ([OrphanedCommits]).
  private void answerForDropped(LedShard from, long shard, TransactionMessage message) {
    var id = message.transaction();
    switch (message) {
      case TransactionMessage.Prepare _ ->
          from.receive(new TransactionMessage.Vote(id, shard, new StepResult.Moved()));
      case TransactionMessage.Resolve _ -> from.dropped(id, shard);
      case TransactionMessage.StatusQuery _ -> {
        if (!id.hasSeveralWriters()) {
          from.receive(new TransactionMessage.StatusReply(id, false));
        }
      }
      case TransactionMessage.Vote _,
          TransactionMessage.Resolved _,
          TransactionMessage.StatusReply _ -> {}
    }
  }
}
