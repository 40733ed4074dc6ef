package io.concordkv.node.api;

import io.concordkv.base.ConcordException;

/// A reply within another request. By default, it has the caller, the end and the failure of that
/// request.
public interface ForwardingReply<T> extends Reply<T> {
  Reply<?> request();

  @Override
  default void failed(ConcordException error) {
    request().failed(error);
  }

  @Override
  default Caller caller() {
    return request().caller();
  }

  @Override
  default boolean cancelled() {
    return request().cancelled();
  }

  @Override
  default void whenCancelled(Runnable task) {
    request().whenCancelled(task);
  }

  @Override
  default void whenSent(Runnable task) {
    request().whenSent(task);
  }
}
