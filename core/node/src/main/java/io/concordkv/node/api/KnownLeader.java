package io.concordkv.node.api;

import io.concordkv.raft.Role;

/// The leader that this node knows, with its own role and term. `leader` is 0 if none is known.
public record KnownLeader(Role role, long term, long leader) {
  public static final KnownLeader UNKNOWN = new KnownLeader(Role.FOLLOWER, 0, 0);

  public boolean here() {
    return role == Role.LEADER;
  }
}
