package io.concordkv.node.api;

import io.concordkv.raft.Role;

/// The leader that this node knows. `leader` 0: unknown.
public record KnownLeader(Role role, long term, long leader) {
  public static final KnownLeader UNKNOWN = new KnownLeader(Role.FOLLOWER, 0, 0);

  public boolean here() {
    return role == Role.LEADER;
  }
}
