package io.concordkv.node.access;

import io.concordkv.node.api.Caller;
import io.concordkv.node.api.ForwardingReply;
import io.concordkv.node.api.Reply;

/// A reply to a request that runs with the permissions of `caller`.
public record OnBehalf<T>(Reply<T> request, Caller caller) implements ForwardingReply<T> {
  @Override
  public void done(T answer) {
    request.done(answer);
  }
}
