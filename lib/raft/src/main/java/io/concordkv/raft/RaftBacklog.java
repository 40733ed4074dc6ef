package io.concordkv.raft;

/// The size of a member's queues. [RaftConfig] bounds all of them.
///
/// @param appends on the leader: the largest number of unanswered appends to one follower
/// @param bytes on the leader: the largest size of unanswered appends to one follower
/// @param uncommitted on the leader: bytes of the entries that are not committed
/// @param waiting bytes of the entries that are committed and not applied
/// @param needed entries up to this index are accepted whatever the backlog, because the state
///   machine needs them
public record RaftBacklog(int appends, long bytes, long uncommitted, long waiting, long needed) {}
