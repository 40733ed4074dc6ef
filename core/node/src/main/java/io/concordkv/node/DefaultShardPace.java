package io.concordkv.node;

import io.concordkv.node.cluster.ShardMap;

/// Decides in which rounds the default shard does its periodic work. Its group never quiesces, but
/// it is idle most of the time. Then a few rounds a second suffice.
final class DefaultShardPace {
  /// The number of rounds between two runs of an idle default shard's periodic work.
  static final int IDLE_ROUNDS = 5;

  /// The applied index in the previous round, or -1 before the first one.
  private long applied = -1;

  /// The rounds since the shard last did its work.
  private int idleRounds;

  /// Whether a round leaves out the shard unless [#isDue] adds it.
  static boolean isIdle(HostedShard shard) {
    return shard.id() == ShardMap.DEFAULT_SHARD || shard.isIdle();
  }

  /// Call this once in each round.
  boolean isDue(HostedShard shard) {
    long now = shard.stateMachine().applied().last().index();
    boolean busy = now != applied || shard.isAwaited();
    applied = now;
    idleRounds = busy ? 0 : (idleRounds + 1) % IDLE_ROUNDS;
    return idleRounds == 0;
  }
}
