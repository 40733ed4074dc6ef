package io.concordkv.raft;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// A snapshot of a member's state, for status pages and the simulator's invariants.
///
/// @param first the first index that the log still holds
/// @param last the last entry of the log, durable or not
/// @param followers on the leader: the replication progress of each other member
public record RaftStatus(
    long id,
    Role role,
    long leader,
    HardState hardState,
    long first,
    LogPosition last,
    long applied,
    boolean suspect,
    Configuration configuration,
    SortedMap<Long, Follower> followers) {
  /// The followers of a member that is no leader.
  public static final SortedMap<Long, Follower> NO_FOLLOWERS =
      Collections.unmodifiableSortedMap(new TreeMap<>());

  /// @param match the last index known to be durable on the follower
  /// @param next the next index to send
  public record Follower(long match, long next, boolean active, String state) {}
}
