package io.concordkv.edge.auth;

import java.time.Instant;

/// The keyspace that signed tokens are for. Its name is not enough: after a drop, another tenant
/// may get it.
///
/// @param name the name of the keyspace, or empty for the default one
/// @param id [#NO_ID]: tokens have none
/// @param namedSince from this time on, the name has meant only this keyspace. A token without an
///   id must not be older
public record TokenKeyspace(String name, int id, Instant namedSince) {
  /// No keyspace has this id.
  public static final int NO_ID = 0;

  /// Returns a keyspace that tokens identify by its name alone.
  static TokenKeyspace named(String name) {
    return new TokenKeyspace(name, NO_ID, Instant.MIN);
  }
}
