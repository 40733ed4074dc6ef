package io.concordkv.node.access;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;

/// A reply to a request that runs with the permissions of `caller`.
record OnBehalf<T>(Reply<T> reply, Caller caller) implements Reply<T> {
  @Override
  public void done(T answer) {
    reply.done(answer);
  }

  @Override
  public void failed(ConcordException error) {
    reply.failed(error);
  }

  @Override
  public boolean cancelled() {
    return reply.cancelled();
  }

  @Override
  public void whenCancelled(Runnable task) {
    reply.whenCancelled(task);
  }

  @Override
  public void whenSent(Runnable task) {
    reply.whenSent(task);
  }
}
