package io.concordkv.raft;

/// The current role of a member.
public enum Role {
  FOLLOWER,
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
