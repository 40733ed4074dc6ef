package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.Role;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.transport.Transport;
import java.util.Collection;
import java.util.SortedSet;

/// Tells Raft what the connections between nodes show about the leader of a group. Such reports are
/// hints: they only shorten the time until an election.
final class LeaderContact {
  private final Env env;
  private final RaftConfig config;
  private final RaftNode raft;
  private final Quiescence quiescence;
  private final Transport transport;

  /// The leader, if its node is connected and it is another member; else 0.
  private long connected;

  /// Whether the leader was heard since the last tick.
  private boolean heard;

  /// The number of ticks since the last message of a leader, up to an election timeout.
  private int silentTicks;

  LeaderContact(
      Env env, RaftConfig config, RaftNode raft, Quiescence quiescence, Transport transport) {
    this.env = env;
    this.config = config;
    this.raft = raft;
    this.quiescence = quiescence;
    this.transport = transport;
  }

  /// Looks for a closed connection to the leader, which suggests that its process has ended.
  /// Without a leader, it looks for a connected quorum. Called with each tick.
  void watch(Role role, long leader, SortedSet<Long> voters) {
    if (connected != 0 && connected == leader && !transport.connected(leader)) {
      raft.leaderLost(leader);
    }
    if (leader == 0) {
      switch (quiescence.firstElection(voters)) {
        case BEGIN -> raft.connected(transport::connected, true);
        case JOIN -> raft.connected(transport::connected, false);
        case LEAVE -> {}
      }
    }
    note(role, leader);
    silentTicks =
        heard || role == Role.LEADER ? 0 : Math.min(silentTicks + 1, config.electionTicks());
    heard = false;
  }

  /// Whether no leader has sent anything for an election timeout, and one may have quiesced.
  boolean missesQuiescedLeader() {
    return quiescence.isEnabled() && silentTicks == config.electionTicks();
  }

  /// Reports the members without a connection. Only on the leader.
  void reportUnreachable(Collection<Long> members) {
    for (long member : members) {
      boolean lost = !transport.connected(member) || env.fault("replica/unreachable");
      if (member != config.id() && lost) {
        raft.reportUnreachable(member);
      }
    }
  }

  /// Reacts to the silence of the leader's node.
  void leaderSilent(long leader) {
    raft.leaderLost(leader);
  }

  /// A message has arrived.
  void heard(boolean fromLeader) {
    heard |= fromLeader;
  }

  /// Whether the leader and this member are in contact, or, on the leader, whether all members have
  /// everything. Never with leases, which need each heartbeat in time.
  boolean isSteady(Role role) {
    return config.leaseNanos() == 0 && (role == Role.LEADER ? raft.canQuiesce(_ -> true) : heard);
  }

  /// Notes the present leader.
  void note(Role role, long leader) {
    connected = role != Role.LEADER && transport.connected(leader) ? leader : 0;
  }
}
