package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.RequestFootprint;
import io.concordkv.node.admission.AdmissionQueue;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.WriteKey;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// All checks of the load and the size of a request for keys, in their order:
///
/// 1. It waits for a slot and for the rate limit of its keyspace ([AdmissionQueue]).
/// 2. A change must pass the alarms, the quota and the limits of the member ([ChangeGuard]).
/// 3. A change must be small enough. Every member applies it, also after a restart, so one that
///    would crash or block a member is refused before the proposal.
/// 4. It waits for the memory of its response ([AnswerMemory]). A read does so when it may read.
///
/// On the loop.
public final class RequestAdmission implements ShardComponent {
  /// Maximum number of keys that a change may compare: members do nothing else meanwhile. Deletions
  /// are limited by memory alone, since clients clear large prefixes by one request.
  private static final long MAX_KEYS = 1_000_000;

  private final ShardContext shard;
  private final MvccStore store;
  private final AdmissionQueue queue;
  private final ChangeGuard quota;
  private final AnswerMemory memory;

  public RequestAdmission(
      ShardContext shard, AdmissionQueue queue, ChangeGuard quota, AnswerMemory memory) {
    this.shard = shard;
    store = shard.state().store();
    this.queue = queue;
    this.quota = quota;
    this.memory = memory;
  }

  /// Runs `request` once it is admitted, and passes it the reply that it must complete.
  public <T> void withSlot(CallCost cost, Reply<T> reply, Consumer<Reply<T>> request) {
    if (!reply.caller().isAdmitted()) {
      queue.admit(cost, reply, request);
    } else if (cost.kind() == CallCost.Kind.READ) {
      request.accept(reply);
    } else {
      queue.admit(
          CallCost.of(CallCost.Kind.CLEANUP, cost.rows(), cost.writtenBytes()), reply, request);
    }
  }

  CallCost cost(RangeQuery query) {
    return query.span().single() || !hasKeys()
        ? CallCost.GET
        : CallCost.ofRead(store.footprint(query).answerBytes());
  }

  CallCost cost(Mutation mutation) {
    var footprint = hasKeys() ? store.footprint(mutation) : RequestFootprint.NONE;
    if (mutation instanceof Operation.GuardedCommit commit && KeyspaceReads.readsOnly(commit)) {
      return CallCost.ofRead(commit, footprint);
    }
    var cost = CallCost.ofWrite(mutation, footprint, shard.state().watches().fanOut());
    return hasKeys() ? cost.classify(mutation, store) : cost;
  }

  private boolean hasKeys() {
    return !store.reloading() && !shard.replica().lacksState();
  }

  /// Sends a change through the log if it passes the steps 2 to 4.
  public void submit(Mutation mutation, Reply<Result> reply) {
    submit(mutation, null, reply);
  }

  /// Sends a change with an optional idempotency key through the log if it passes the steps 2 to 4.
  public void submit(Mutation mutation, @Nullable WriteKey key, Reply<Result> reply) {
    if (shard.witness().getAsBoolean()) {
      reply.failed(new ConcordException(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
    } else if (!shard.writes().isServing()) {
      reply.failed(new ConcordException(ErrorCode.SHARD_IS_SPLIT));
    } else if (quota.admits(mutation, reply)) {
      var footprint = store.footprint(mutation);
      var refusal = sizeRefusal(footprint);
      if (refusal == null) {
        memory.reserveForChange(
            footprint.answerBytes(),
            reply,
            held -> shard.writes().submit(new Command.Change(mutation), key, held));
      } else {
        reply.failed(refusal);
      }
    }
  }

  private @Nullable ConcordException sizeRefusal(RequestFootprint footprint) {
    var options = shard.config().mvcc();
    if (footprint.answerBytes() > options.maxChangeAnswerBytes()) {
      return AnswerMemory.tooLarge(footprint.answerBytes(), options.maxChangeAnswerBytes());
    }
    if (footprint.changeBytes() > options.maxAnswerBytes()) {
      return tooLarge(
          "%d bytes of memory, and %d are allowed"
              .formatted(footprint.changeBytes(), options.maxAnswerBytes()));
    }
    return footprint.keys() > MAX_KEYS
        ? tooLarge("%d keys, and %d are allowed".formatted(footprint.keys(), MAX_KEYS))
        : null;
  }

  private static ConcordException tooLarge(String sizes) {
    return new ConcordException(
        ErrorCode.CHANGE_TOO_LARGE, ErrorCode.CHANGE_TOO_LARGE.message() + ": it takes " + sizes);
  }

  @Override
  public void stop() {
    queue.close();
  }
}
