package io.concordkv.node.requests;

import io.concordkv.base.Check;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The requests of clients for keys: reads, writes and compactions. Any thread may call it.
public final class KeyspaceRequests {
  private final RequestDispatcher dispatcher;
  private final ReadAdmission readAdmission;
  private final RequestGuard guard;
  private final KeyspaceReads reads;
  private final RequestAdmission requestAdmission;
  private final CompactionWaiters compactions;
  private final ResponseHeaders headers;
  private final KeyedSubmission keyed;

  /// The number of reads so far, for the placement.
  private long readCount;

  public KeyspaceRequests(
      RequestDispatcher dispatcher,
      ReadAdmission readAdmission,
      RequestGuard guard,
      KeyspaceReads reads,
      RequestAdmission requestAdmission,
      CompactionWaiters compactions,
      ResponseHeaders headers,
      KeyedSubmission keyed) {
    this.keyed = keyed;
    this.dispatcher = dispatcher;
    this.readAdmission = readAdmission;
    this.guard = guard;
    this.reads = reads;
    this.requestAdmission = requestAdmission;
    this.compactions = compactions;
    this.headers = headers;
  }

  /// Reads keys. A serializable read uses the local state. A linearizable read sees every write
  /// that was acknowledged before the call.
  public void range(RangeQuery query, boolean serializable, Reply<Answer<Result.Ranged>> reply) {
    start(
        reply,
        () -> requestAdmission.cost(query),
        caller ->
            readAdmission.admit(
                serializable && !reads.isAhead(query.revision()),
                stalenessNanos(query, caller),
                caller,
                () -> readRange(query, serializable, headers.forResult(caller))));
  }

  /// The number of admitted reads so far. On the loop.
  public long readCount() {
    return readCount;
  }

  /// Runs `request` on the loop, once it is admitted.
  private <T> void start(Reply<T> reply, Supplier<CallCost> cost, Consumer<Reply<T>> request) {
    dispatcher.start(reply, caller -> requestAdmission.withSlot(cost.get(), caller, request));
  }

  /// Another member may have shown the client a revision that this one has yet to apply.
  private long stalenessNanos(RangeQuery query, Reply<?> reply) {
    long nanos = reply.caller().maxStalenessNanos();
    return nanos > 0 && query.revision() > headers.latest().revision() ? 0 : nanos;
  }

  private void readRange(RangeQuery query, boolean serializable, Reply<Result.Ranged> reply) {
    readCount++;
    if (guard.enforced()) {
      guard.range(query.span(), reply, () -> reads.range(query, serializable, reply));
    } else {
      reads.range(query, serializable, reply);
    }
  }

  /// Lists folders and keys, or the versions of a key, under the rules of [#range].
  public void browse(BrowseQuery query, boolean serializable, Reply<Answer<BrowsePage>> reply) {
    start(
        reply,
        () -> CallCost.ofRead(query.answerBytes()),
        caller ->
            readAdmission.admit(
                serializable && !reads.isAhead(query.revision()),
                caller,
                () -> page(query, serializable, caller)));
  }

  private void page(BrowseQuery query, boolean serializable, Reply<Answer<BrowsePage>> caller) {
    readCount++;
    var reply =
        RequestStep.<BrowsePage>of(
            caller, page -> caller.done(new Answer<>(headers.of(page.revision()), page)));
    if (guard.enforced()) {
      guard.range(query.span(), reply, () -> reads.browse(query, serializable, reply));
    } else {
      reads.browse(query, serializable, reply);
    }
  }

  /// Writes: a put, a deletion, a guarded commit, the end of a lease. A read-only guarded commit
  /// does not go through the log.
  public void write(Mutation mutation, Reply<Answer<Result>> reply) {
    start(
        reply,
        () -> requestAdmission.cost(mutation),
        caller -> {
          if (mutation instanceof Operation.GuardedCommit commit
              && KeyspaceReads.readsOnly(commit)
              && !binds(caller.caller().idempotencyKey())) {
            read(commit, false, caller);
          } else {
            submit(mutation, caller);
          }
        });
  }

  /// A binding has no operations, but stores its key.
  private static boolean binds(@Nullable IdempotencyKey key) {
    return key != null && key.boundFingerprint() != 0;
  }

  /// Responds if the caller may run `commit`, and runs nothing. This member may lack a new
  /// permission, so only the latest state refuses.
  public void checkPermission(Operation.GuardedCommit commit, Reply<Boolean> reply) {
    dispatcher.start(
        reply,
        caller ->
            permit(
                commit,
                new RequestStep<>(
                    caller,
                    caller::done,
                    _ -> readAdmission.admit(false, caller, () -> permit(commit, caller)))));
  }

  private void permit(Operation.GuardedCommit commit, Reply<Boolean> reply) {
    if (guard.enforced()) {
      guard.read(commit, reply, () -> reply.done(true));
    } else {
      reply.done(true);
    }
  }

  /// Runs a read-only guarded commit on the local state.
  public void readSerializable(Operation.GuardedCommit commit, Reply<Answer<Result>> reply) {
    Check.that(
        KeyspaceReads.readsOnly(commit), "only what writes nothing can be read from one node");
    start(reply, () -> requestAdmission.cost(commit), caller -> read(commit, true, caller));
  }

  private void read(
      Operation.GuardedCommit commit, boolean serializable, Reply<Answer<Result>> caller) {
    readAdmission.admit(
        serializable && !reads.isAhead(ReadSpans.highestRevision(commit)),
        caller,
        () -> commit(commit, serializable, headers.forResult(caller)));
  }

  private void commit(Operation.GuardedCommit commit, boolean serializable, Reply<Result> reply) {
    readCount++;
    if (guard.enforced()) {
      guard.read(commit, reply, () -> reads.commit(commit, serializable, reply));
    } else {
      reads.commit(commit, serializable, reply);
    }
  }

  /// `physical`: the reply waits until this node has deleted the compacted revisions.
  public void compact(long revision, boolean physical, Reply<Answer<Result>> reply) {
    var compact = new Mutation.Compact(revision);
    start(
        reply,
        () -> requestAdmission.cost(compact),
        caller -> {
          if (physical) {
            compactions.start(caller, proposed -> submit(compact, proposed));
          } else {
            submit(compact, caller);
          }
        });
  }

  private void submit(Mutation mutation, Reply<Answer<Result>> caller) {
    if (guard.enforced()) {
      guard.write(mutation, caller, () -> submitPermitted(mutation, headers.forResult(caller)));
    } else {
      submitPermitted(mutation, headers.forResult(caller));
    }
  }

  private void submitPermitted(Mutation mutation, Reply<Result> reply) {
    var key = reply.caller().idempotencyKey();
    if (key != null && mutation instanceof Operation) {
      keyed.submit(mutation, key, reply);
    } else {
      requestAdmission.submit(mutation, reply);
    }
  }
}
