package io.concordkv.base.wiring;

import io.concordkv.base.ConcordException;
import java.util.function.Consumer;

/// Receives the result of a call: exactly one method runs, once, on the loop of the caller.
public interface Completion<T> {
  void done(T result);

  void failed(ConcordException error);

  /// A completion that continues with `next`, and passes failures on to this one.
  default <S> Completion<S> after(Consumer<S> next) {
    return of(next, this::failed);
  }

  static <T> Completion<T> of(Consumer<T> done, Consumer<ConcordException> failed) {
    return new Completion<>() {
      @Override
      public void done(T result) {
        done.accept(result);
      }

      @Override
      public void failed(ConcordException error) {
        failed.accept(error);
      }
    };
  }
}
