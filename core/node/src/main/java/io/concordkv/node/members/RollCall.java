package io.concordkv.node.members;

import io.concordkv.base.Bytes;
import io.concordkv.raft.ConfigChange;
import io.concordkv.raft.ProposeResult;
import io.concordkv.replica.Replica;

/// Finds the members of a group that really respond to its leader: those that store an empty entry.
///
/// Connections stay open for a long time after a link between datacenters has failed. A leader that
/// trusts them could remove the witness, or another voter that its majority needs.
final class RollCall {
  private static final long VALID_NANOS = 5_000_000_000L;

  private final Replica replica;

  /// The index of the roll call's entry, or 0 if no roll call is running.
  private long index;

  /// The time at which the current empty entry was proposed.
  private long startNanos;

  RollCall(Replica replica) {
    this.replica = replica;
  }

  /// Whether a recent roll call runs. Otherwise this begins one.
  boolean isRunning(long nowNanos) {
    if (index != 0 && nowNanos - startNanos < VALID_NANOS) {
      return true;
    }
    startNanos = nowNanos;
    index =
        replica.changeConfig(ConfigChange.of(), Bytes.EMPTY)
                instanceof ProposeResult.Accepted(var position)
            ? position.index()
            : 0;
    return false;
  }

  /// Whether a follower has not responded to the running roll call.
  boolean misses(long member) {
    var follower = index == 0 ? null : replica.status().followers().get(member);
    return follower != null && follower.match() < index;
  }

  void end() {
    index = 0;
  }
}
