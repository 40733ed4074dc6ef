package io.concordkv.node.cluster;

import io.concordkv.base.Check;

/// The limit of the calls to one keyspace at each member.
///
/// @param callsPerSecond the limit of calls in a second, or 0 if there is no limit
/// @param reportOnly whether calls beyond the limit are only counted
public record RateLimit(long callsPerSecond, boolean reportOnly) {
  public static final RateLimit NONE = new RateLimit(0, false);

  public static final long MAX_CALLS_PER_SECOND = 1_000_000_000;

  public RateLimit {
    Check.that(
        callsPerSecond >= 0 && callsPerSecond <= MAX_CALLS_PER_SECOND,
        "a rate limit has at most a billion calls a second");
  }
}
