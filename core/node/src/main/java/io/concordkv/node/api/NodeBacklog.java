package io.concordkv.node.api;

import io.concordkv.raft.RaftBacklog;

/// The number of waiting operations in a node. Each has a limit.
///
/// @param writes not yet applied
/// @param unsent writes that no leader has accepted
/// @param reads that wait for a quorum round
/// @param questions to the leader about leases
public record NodeBacklog(int writes, int unsent, int reads, int questions, RaftBacklog raft) {}
