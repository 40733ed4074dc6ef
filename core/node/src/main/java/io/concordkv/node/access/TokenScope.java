package io.concordkv.node.access;

import java.time.Instant;

/// The state of a keyspace that a signed token belongs to. Names and revisions of users mean
/// nothing in another cluster or history.
///
/// @param founding the id of the cluster's founding, or 0 if it has none yet
/// @param history the id of the keyspace's history, or 0 if it has none yet
/// @param revision that of the users and roles on this member
/// @param since a token without these ids must not be older
public record TokenScope(long founding, long history, long revision, Instant since) {
  public static final TokenScope UNKNOWN = new TokenScope(0, 0, Long.MAX_VALUE, Instant.MIN);
}
