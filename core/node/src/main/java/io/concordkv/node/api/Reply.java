package io.concordkv.node.api;

import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.Completion;
import java.util.function.Consumer;

/// The [Completion] of a request, with its caller. The node calls exactly one of [#done] and
/// [#failed], once, on its loop.
///
/// A caller may end its call before the response: it cancels, or its deadline passes. The node then
/// does nothing more for the request. It fails the request with `CANCELED` if it has changed
/// nothing and never will, and with `TIMEOUT` if a leader may have taken the request.
public interface Reply<T> extends Completion<T> {
  /// The sender of the request, whose permissions count.
  default Caller caller() {
    return Caller.NOBODY;
  }

  /// Whether the caller has ended the call. Any thread may ask.
  default boolean cancelled() {
    return false;
  }

  /// Runs `task` when the caller ends the call, or at once if that has happened. `task` replaces
  /// the one before it. It may run on any thread, and more than once.
  default void whenCancelled(Runnable task) {}

  /// Runs `task` when the response has left this process, or the call has ended without one. Until
  /// then the response takes memory. Called behind [#done]. `task` may run on any thread, and more
  /// than once.
  default void whenSent(Runnable task) {
    task.run();
  }

  static <T> Reply<T> from(Consumer<T> done, Consumer<ConcordException> failed) {
    return of(Caller.NOBODY, done, failed);
  }

  /// For a request of the cluster itself, which needs no permission.
  static <T> Reply<T> ofCluster(Consumer<T> done, Consumer<ConcordException> failed) {
    return of(Caller.CLUSTER, done, failed);
  }

  private static <T> Reply<T> of(
      Caller caller, Consumer<T> done, Consumer<ConcordException> failed) {
    return new Reply<>() {
      @Override
      public Caller caller() {
        return caller;
      }

      @Override
      public void done(T answer) {
        done.accept(answer);
      }

      @Override
      public void failed(ConcordException error) {
        failed.accept(error);
      }
    };
  }
}
