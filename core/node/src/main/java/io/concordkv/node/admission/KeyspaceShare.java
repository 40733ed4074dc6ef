package io.concordkv.node.admission;

import io.concordkv.base.env.Clock;
import io.concordkv.node.cluster.RateLimit;
import org.jspecify.annotations.Nullable;

/// The state that the shards of one keyspace share on this node: the counts, and the token bucket
/// of the rate limit. The bucket holds the calls of one second.
final class KeyspaceShare {
  /// Rejections that last this long, without a longer gap, are a flood.
  private static final long FLOOD_NANOS = 1_000_000_000;

  final int id;

  /// The number of shards that are open, and of those that are busy. The latter divide the window.
  int shards;

  /// The number of this keyspace's shards whose queue is busy.
  int busyShards;

  /// The queued calls of all shards, without releases.
  int queuedCalls;

  /// Null before the first call.
  @Nullable KeyspaceCounts counts;

  /// The keyspace's rate limit on this node.
  private RateLimit limit = RateLimit.NONE;

  /// The calls that may start at once, as of `filledNanos`.
  private double tokens;

  /// The time at which tokens were last added.
  private long filledNanos;

  /// The last time at which the rate limit was exceeded, or null.
  private @Nullable Long exceededNanos;

  /// The time of the last rejected call, or null.
  private @Nullable Long rejectedNanos;

  /// The start of the current series of rejections.
  private long firstRejectedNanos;

  KeyspaceShare(int id) {
    this.id = id;
  }

  RateLimit limit() {
    return limit;
  }

  void limit(RateLimit next, long nowNanos) {
    if (!next.equals(limit)) {
      limit = next;
      tokens = (double) next.callsPerSecond();
      filledNanos = nowNanos;
      exceededNanos = null;
    }
  }

  /// Whether the rate limit has room for `calls`.
  boolean hasTokens(long calls, Clock clock) {
    if (limit.callsPerSecond() == 0) {
      return true;
    }
    long now = clock.nanos();
    double rate = (double) limit.callsPerSecond();
    tokens = Math.min(rate, tokens + rate * ((now - filledNanos) / 1e9));
    filledNanos = now;
    return tokens >= (double) calls;
  }

  /// The time from the latest [#hasTokens] until an enforced limit has let `calls` start.
  long refillNanos(long calls) {
    return limit.callsPerSecond() == 0 || limit.reportOnly()
        ? 0
        : (long) (Math.max(0, calls - tokens) * 1e9 / limit.callsPerSecond());
  }

  /// Whether the rate limit lets a call start.
  boolean permits(Clock clock) {
    return hasTokens(1, clock) || limit.reportOnly();
  }

  /// Names the limit that rejects a call.
  ///
  /// @param exceeded whether the call was above the rate limit when it arrived
  String rejectionReason(boolean exceeded, Clock clock) {
    return hasTokens(limit.callsPerSecond(), clock) || (!exceeded && permits(clock))
        ? "concordkv: the keyspace sends more calls than the member can serve. Reduce the load"
        : "concordkv: the keyspace exceeds its rate limit of "
            + limit.callsPerSecond()
            + " calls a second. Reduce the load, or ask for a higher limit";
  }

  /// Returns whether there was a token.
  boolean takeToken() {
    boolean present = tokens >= 1;
    tokens -= present ? 1 : 0;
    return present;
  }

  void returnToken() {
    tokens = Math.min((double) limit.callsPerSecond(), tokens + 1);
  }

  void exceeded(long nowNanos) {
    exceededNanos = nowNanos;
  }

  /// A call above the rate limit was rejected, or abandoned by its client.
  void rejected(long nowNanos) {
    firstRejectedNanos = isRejecting(nowNanos) ? firstRejectedNanos : nowNanos;
    rejectedNanos = nowNanos;
  }

  private boolean isRejecting(long nowNanos) {
    return rejectedNanos != null && nowNanos - rejectedNanos < FLOOD_NANOS;
  }

  /// Whether the rate limit has been rejecting calls for so long that delays evidently do not slow
  /// the clients down. A single shard may see too few rejections to tell.
  boolean isFlooded(long nowNanos) {
    return isRejecting(nowNanos) && nowNanos - firstRejectedNanos >= FLOOD_NANOS;
  }

  boolean hasExceededSince(long nanos) {
    return exceededNanos != null && exceededNanos - nanos >= 0;
  }
}
