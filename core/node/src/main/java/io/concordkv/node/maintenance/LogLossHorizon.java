package io.concordkv.node.maintenance;

import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.replica.SharedLog;

/// Finds the first shard that was created after the start of this node. A damage that the log had
/// at the start cannot have taken records of this shard or of later ones.
///
/// The node opens only shards whose creation it has seen in the log of the default shard. When its
/// replica of that shard is trusted, the log has all committed entries from before the start.
///
/// The log may have lost all records of an earlier shard, so that nothing marks its replica as
/// suspect. So the evidence of the loss stays on the disk until each such shard has records of its
/// own: the stored suspicion of the default shard, or else the damaged segment.
///
/// A witness has no shard map in its state, so it finds no such shard. Until its next start, each
/// of its new replicas begins as a suspect member.
public final class LogLossHorizon implements NodeComponent {
  /// The sweeps, about a minute, for which a trusted witness waits for a shard map. The members
  /// announce it every second, unless the witness is in no datacenter and so has no replicas.
  private static final int MAP_SWEEPS = 600;

  private final SharedLog log;
  private final Replica replica;
  private final ShardStateMachine state;

  /// The end of the log when the replica was first seen as trusted, or -1 before that.
  private long trustedEnd = -1;

  /// Whether the first new shard is known.
  private boolean found;

  /// Whether the log keeps its segments, so that a restart finds the same damage.
  private boolean keepsEvidence;

  /// The sweeps for which a witness has waited for the shard map.
  private int sweepsWithoutMap;

  /// @param replica that of the default shard, with its `state`
  public LogLossHorizon(SharedLog log, Replica replica, ShardStateMachine state) {
    this.log = log;
    this.replica = replica;
    this.state = state;
    if (replica.status().suspect()) {
      keepsEvidence = true;
      log.assumeLostGroups();
      replica.keepStoredSuspicion(true);
    } else if (!log.damages().isEmpty()) {
      keepsEvidence = true;
      log.keepSegments(true);
    }
  }

  /// Releases the evidence of a loss once no replica needs it.
  ///
  /// @param hasFetchedMap whether this node is a witness that has a shard map
  /// @param allStarted whether each replica that the shard map places on this node has started
  public void release(boolean hasFetchedMap, boolean allStarted) {
    if (!keepsEvidence || !found) {
      return;
    }
    boolean awaitsMap = isWitness() && !hasFetchedMap && ++sweepsWithoutMap < MAP_SWEEPS;
    if (allStarted && !awaitsMap) {
      keepsEvidence = false;
      // The log stores this change after the first records of the replicas.
      replica.keepStoredSuspicion(false);
      log.sync(() -> log.keepSegments(false));
    }
  }

  @Override
  public void sweep() {
    if (found) {
      return;
    }
    var status = replica.status();
    if (trustedEnd < 0 && !status.suspect()) {
      trustedEnd = status.last().index();
    }
    // A new leader may remove uncommitted entries from the end.
    trustedEnd = Math.min(trustedEnd, status.last().index());
    if (trustedEnd >= 0 && state.applied().last().index() >= trustedEnd) {
      found = true;
      if (!isWitness()) {
        log.intactFrom(state.shardMap().nextShard());
      }
    }
  }

  private boolean isWitness() {
    var status = replica.status();
    return status.configuration().witnesses().contains(status.id());
  }
}
