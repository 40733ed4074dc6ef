package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import java.util.function.BooleanSupplier;

/// Submits changes of the keyspace whose size and answer are within the limits.
public final class KeyspaceWrites {
  private final MvccOptions options;
  private final MvccStore store;
  private final AnswerMemory memory;
  private final PendingWrites writes;
  private final ChangeGuard guard;
  private final BooleanSupplier witness;

  /// @param witness whether this member is a witness, which cannot see the result of a write
  public KeyspaceWrites(
      MvccOptions options,
      MvccStore store,
      AnswerMemory memory,
      PendingWrites writes,
      ChangeGuard guard,
      BooleanSupplier witness) {
    this.options = options;
    this.store = store;
    this.memory = memory;
    this.writes = writes;
    this.guard = guard;
    this.witness = witness;
  }

  public void submit(Mutation mutation, Reply<Result> reply) {
    if (witness.getAsBoolean()) {
      reply.failed(new ConcordException(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
      return;
    }
    if (!writes.isServing()) {
      reply.failed(new ConcordException(ErrorCode.SHARD_IS_SPLIT));
      return;
    }
    if (!guard.admits(mutation, reply)) {
      return;
    }
    var footprint = store.footprint(mutation);
    var refusal = ChangeLimits.refusal(footprint, options);
    if (refusal == null) {
      memory.reserveForChange(
          footprint.answerBytes(),
          reply,
          held -> writes.submit(new Command.Change(mutation), held));
    } else {
      reply.failed(refusal);
    }
  }
}
