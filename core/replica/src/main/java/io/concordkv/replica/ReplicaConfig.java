package io.concordkv.replica;

import io.concordkv.base.Check;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.RaftConfig;

/// @param group the id of the group, part of every record and frame
/// @param bootstrap the first configuration; every founder writes it as entry 1. Empty for a member
///   that joins a group. Ignored if the group has a log
/// @param raft the settings of Raft
/// @param snapshotEntries number of applied entries after which the state machine is asked for a
///   flush, so that the log can be trimmed
/// @param catchUpEntries maximum number of applied entries in memory for slow followers
/// @param catchUpBytes maximum size of these entries
/// @param quiesceTicks ticks without activity after which a group quiesces, or 0 if it never does.
///   Its members then do not tick until an event or the death of a node. It must exceed the
///   heartbeat interval: a member that missed the request to quiesce campaigns, and the reply shows
///   it the leader
public record ReplicaConfig(
    long group,
    ConfigurationEntry bootstrap,
    RaftConfig raft,
    long snapshotEntries,
    long catchUpEntries,
    long catchUpBytes,
    int quiesceTicks) {
  public ReplicaConfig {
    Check.that(
        quiesceTicks == 0 || quiesceTicks > raft.heartbeatTicks(),
        "quiescence takes longer than a heartbeat");
  }

  public ReplicaConfig withRestTicks(int ticks) {
    return new ReplicaConfig(
        group, bootstrap, raft, snapshotEntries, catchUpEntries, catchUpBytes, ticks);
  }
}
