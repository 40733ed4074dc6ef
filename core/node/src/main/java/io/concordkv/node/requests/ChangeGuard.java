package io.concordkv.node.requests;

import io.concordkv.mvcc.Mutation;
import io.concordkv.node.api.Reply;

/// Decides whether a member accepts a change in the current state of the cluster.
public interface ChangeGuard {
  /// Whether `change` may be proposed. If not, `reply` fails.
  boolean admits(Mutation change, Reply<?> reply);

  /// Whether the users and roles may grow by `cost` bytes. If not, `reply` fails. By default they
  /// have no limit.
  default boolean admitsUsers(long cost, Reply<?> reply) {
    return true;
  }
}
