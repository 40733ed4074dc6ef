package io.concordkv.node.admission;

import io.concordkv.node.cluster.RateLimit;
import org.jspecify.annotations.Nullable;

/// A keyspace whose calls have recently waited for admission, or exceeded its rate limit.
///
/// @param keyspace its id
/// @param exceeded the limit that the keyspace has exceeded, or null if its calls have waited for
///   the member
/// @param waitMillis the longest recent wait
/// @param client a description of the connection with the most load, or empty if it is unknown
/// @param clientPercent its part of the load of the shard
public record KeyspaceOverload(
    int keyspace,
    @Nullable RateLimit exceeded,
    long waitMillis,
    String client,
    int clientPercent) {}
