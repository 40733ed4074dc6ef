package io.concordkv.node.api;

import io.concordkv.base.ConcordException;
import java.util.function.Consumer;

/// The reply to one step of a request. The step ends when the caller of the request ends its call.
public record RequestStep<T>(Reply<?> request, Consumer<T> next, Consumer<ConcordException> failure)
    implements ForwardingReply<T> {
  /// A failure of the step is one of the request.
  public static <T> RequestStep<T> of(Reply<?> request, Consumer<T> next) {
    return new RequestStep<>(request, next, request::failed);
  }

  @Override
  public void done(T result) {
    next.accept(result);
  }

  @Override
  public void failed(ConcordException error) {
    failure.accept(error);
  }
}
