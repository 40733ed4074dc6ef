package io.concordkv.node.copy;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.txn.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/// The calls of a member to the [JournalKeeper] at the leader of any shard. On the loop.
public final class ShardCalls {
  private final MemberExchange exchange;

  ShardCalls(MemberExchange exchange) {
    this.exchange = exchange;
  }

  public <T> void call(
      long shard,
      MemberCall call,
      Consumer<ByteWriter> request,
      Function<ByteReader, T> answer,
      Completion<T> reply) {
    exchange.send(
        MemberExchange.LEADER,
        shard,
        call,
        CallPayloads.encode(request),
        CallPayloads.decoding(answer, reply));
  }

  /// Reads the status linearizably.
  public void status(long shard, Completion<JournalStatus> reply) {
    call(shard, MemberCall.STATUS, _ -> {}, JournalStatus::read, reply);
  }

  /// Applies a command, and replies with the status behind it.
  void submit(long shard, JournalCommand command, Completion<JournalStatus> reply) {
    call(shard, MemberCall.COMMAND, command::write, JournalStatus::read, reply);
  }

  /// Applies a command in each shard.
  public void submit(
      List<Long> shards, JournalCommand command, Completion<Map<Long, JournalStatus>> reply) {
    FanOut.all(shards, (shard, each) -> submit(shard, command, each), reply);
  }

  /// Lets a copy replay up to the cut. The reply comes then, or after a second.
  void replay(DestinationShard shard, long stamp, Completion<JournalStatus> reply) {
    call(
        shard.local(),
        MemberCall.REPLAY,
        out -> out.varint(stamp).varint(shard.items()),
        JournalStatus::read,
        reply);
  }

  /// Closes the promoted copy of a shadow.
  void closeCopy(long shard, Completion<JournalStatus> reply) {
    call(shard, MemberCall.CLOSE_COPY, _ -> {}, JournalStatus::read, reply);
  }

  /// Reads the users and roles linearizably.
  public void users(long shard, Completion<AuthCopy> reply) {
    call(shard, MemberCall.USERS, _ -> {}, AuthCopy::decode, reply);
  }

  /// The transactions of which the shard has a record or its copy.
  void decided(long shard, Completion<List<TransactionId>> reply) {
    call(shard, MemberCall.DECIDED, _ -> {}, in -> in.list(TransactionCodec::readId), reply);
  }

  /// Ends some intents of a copy. Those of other transactions than `committed` abort.
  void settle(
      long shard, long stamp, List<TransactionId> committed, Completion<JournalStatus> reply) {
    call(
        shard,
        MemberCall.SETTLE,
        out -> out.varint(stamp).list(committed, TransactionCodec::writeId),
        JournalStatus::read,
        reply);
  }

  /// @param revision the last revision that the hash covers, or 0 for the newest one
  public void hash(long shard, long revision, Completion<MvccStore.KeyspaceHash> reply) {
    call(shard, MemberCall.HASH, out -> out.varint(revision), ShardCalls::readHash, reply);
  }

  static void writeHash(MvccStore.KeyspaceHash hash, ByteWriter out) {
    out.u32(hash.hash()).u64(hash.revision()).u64(hash.compactRevision());
  }

  static MvccStore.KeyspaceHash readHash(ByteReader in) {
    return new MvccStore.KeyspaceHash(in.u32(), in.u64(), in.u64());
  }
}
