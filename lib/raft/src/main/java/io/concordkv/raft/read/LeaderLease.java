package io.concordkv.raft.read;

import io.concordkv.raft.quorum.Quorum;
import java.util.Arrays;
import java.util.TreeMap;

/// The time in which no other leader can be elected, as the leader computes it.
///
/// A member that responds to a heartbeat grants no other vote for an election timeout. Its timeout
/// starts when the heartbeat arrives, which is after it was sent. So the lease starts when the
/// leader sends the newest heartbeat that a quorum responded. It is shorter than the timeout by the
/// permitted clock drift. A member also abstains for that time after a restart, since it lost its
/// promises.
public final class LeaderLease {
  /// Number of heartbeats that are tracked. Responses to older ones do not extend the lease.
  private static final int ROUNDS = 64;

  private final long nanos;
  private final long originNanos;
  private final long[] contexts;
  private final long[] sent;
  private final TreeMap<Long, Long> confirmed = new TreeMap<>();

  /// The slot of the ring that the next round overwrites.
  private int next;

  /// Whether the leader has given its lease up for the rest of its term.
  private boolean surrendered;

  /// @param nanos the length of the lease; 0 disables it
  /// @param nowNanos the current time, the origin of all later ones
  public LeaderLease(long nanos, long nowNanos) {
    this.nanos = nanos;
    this.originNanos = nowNanos;
    int rounds = nanos == 0 ? 0 : ROUNDS;
    contexts = new long[rounds];
    sent = new long[rounds];
  }

  /// Records a heartbeat before it is sent. If a context is sent again later, its first time
  /// counts.
  public void sent(long context, long nowNanos) {
    if (nanos == 0) {
      return;
    }
    contexts[next] = context;
    sent[next] = nowNanos - originNanos + 1;
    next = (next + 1) % ROUNDS;
  }

  public void acknowledged(long member, long context) {
    if (nanos == 0 || context == 0) {
      return;
    }
    for (int i = 0; i < ROUNDS; i++) {
      if (contexts[i] == context) {
        confirmed.merge(member, sent[i], Math::max);
      }
    }
  }

  /// Whether no other leader can have been elected until `nowNanos`. This leader is part of the
  /// quorum.
  public boolean holds(long nowNanos, long self, Quorum quorum) {
    if (nanos == 0 || surrendered) {
      return false;
    }
    long now = nowNanos - originNanos + 1;
    long start =
        quorum.committed(member -> member == self ? now : confirmed.getOrDefault(member, 0L));
    return start > 0 && now - start < nanos;
  }

  /// Drops all promises: they were made under another configuration.
  public void forget() {
    confirmed.clear();
    Arrays.fill(contexts, 0);
  }

  /// Disables the lease: the leader ordered an election that ignores the promises and may happen at
  /// any later time.
  public void surrender() {
    surrendered = true;
  }
}
