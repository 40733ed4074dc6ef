package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.requests.NodeFrames.Question;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks the permissions of the sender of a request. Each method runs `next`, or fails `reply`. On
/// the loop.
///
/// Call the methods only while permissions are enforced, so that other requests cost no more than
/// [#enforced()].
public interface RequestGuard {
  /// Whether permissions are enforced.
  boolean enforced();

  void range(Span span, Reply<?> reply, Runnable next);

  /// @param commit a guarded commit that only reads
  void read(Operation.GuardedCommit commit, Reply<?> reply, Runnable next);

  /// Identifies the sender of the change. Every member checks the permission when it applies the
  /// change.
  void write(Mutation mutation, Reply<?> reply, Runnable next);

  void ask(Question question, long lease, Reply<?> reply, Runnable next);

  /// Returns the reason why `caller` may not learn that a lease has `keys`, or null. The leader may
  /// know keys that this member did not have at [#ask].
  @Nullable ErrorCode keysRefusal(List<Bytes> keys, Caller caller);

  void listLeases(Reply<?> reply, Runnable next);

  /// Returns the reason why `caller` may not watch `span`, as etcd's clients expect it, or null. It
  /// may be called at any time.
  @Nullable String watchRefusal(Span span, Caller caller);

  /// Ends the watches of a stream when `caller` loses its access. Returns the task that stops this,
  /// or null if they never end.
  default @Nullable Runnable follow(WatchHandle watches, WatchSink sink, Caller caller) {
    return null;
  }
}
