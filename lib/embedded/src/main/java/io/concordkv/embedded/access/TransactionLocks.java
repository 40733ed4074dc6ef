package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import io.concordkv.embedded.lock.LockRequest;
import io.concordkv.embedded.lock.LockScope;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.embedded.lock.StoreLocks;
import io.concordkv.embedded.store.Store;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Acquires and releases locks for transactions on any thread. The locks themselves belong to the
/// loop of the store.
public final class TransactionLocks {
  private final Scheduler loop;
  private final Store store;
  private final LoopCalls calls;
  private final SharedView.Latest latest;
  private final Consumer<Outcome> check;

  /// @param check throws the exception for a request that failed
  public TransactionLocks(
      Scheduler loop,
      Store store,
      LoopCalls calls,
      SharedView.Latest latest,
      Consumer<Outcome> check) {
    this.check = check;
    this.loop = loop;
    this.store = store;
    this.calls = calls;
    this.latest = latest;
  }

  /// The outcome of a lock request, and the view at which the lock was granted.
  private record Locked(Outcome outcome, @Nullable SharedView content) {}

  /// Acquires a lock. Returns a view in which the locked keys have the value that they keep until
  /// the lock is released. The caller must release the view.
  public SharedView acquire(long transaction, LockScope scope, ValidationSet validation) {
    Locked locked =
        calls.call(
            loop,
            answer ->
                store.lock(
                    new LockRequest(
                        transaction, scope, validation, outcome -> answer(answer, outcome))),
            _ -> store.locks.interrupt(transaction));
    check.accept(locked.outcome);
    return Objects.requireNonNull(locked.content);
  }

  private void answer(CompletableFuture<Locked> answer, Outcome outcome) {
    var content = outcome instanceof Outcome.Done ? latest.acquire() : null;
    boolean accepted = answer.complete(new Locked(outcome, content));
    if (!accepted && content != null) {
      content.release();
    }
  }

  /// Waits until `transaction` ends, at most as long as a lock request waits.
  public void awaitEnd(long transaction) {
    Boolean _ =
        calls.call(
            loop,
            answer -> store.awaitEnd(transaction, () -> answer.complete(true)),
            answer -> answer.completeExceptionally(StoreLocks.interrupted()));
  }

  /// Releases the locks of a transaction, without waiting for it.
  public void release(long transaction) {
    loop.post(() -> store.releaseLocks(transaction));
  }
}
