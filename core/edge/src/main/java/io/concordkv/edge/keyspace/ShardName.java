package io.concordkv.edge.keyspace;

import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// The name `KEYSPACE/ID` of a shard. The routes of a server treat a shard of a sharded keyspace as
/// a keyspace with this name. No keyspace has such a name.
///
/// @param shard the id as the client sent it, which may be no number, or null for the whole
///   keyspace
public record ShardName(String keyspace, @Nullable String shard) {
  /// The request header that selects a shard of a keyspace.
  public static final String HEADER = "concord-shard";

  static final Metadata.Key<String> KEY = Metadata.Key.of(HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final char SEPARATOR = '/';

  public static String of(String keyspace, long shard) {
    return keyspace + SEPARATOR + Long.toUnsignedString(shard);
  }

  /// Returns the name that a keyspace and a header select.
  ///
  /// @param shard the header that selects a shard, or null if the call has none
  static String select(String keyspace, @Nullable String shard) {
    // A client cannot select a shard with the name of a keyspace.
    boolean plain = keyspace.indexOf(SEPARATOR) < 0;
    return shard == null && plain ? keyspace : keyspace + SEPARATOR + (shard == null ? "" : shard);
  }

  /// Divides the name of a shard or of a keyspace.
  public static ShardName parse(String name) {
    int end = name.lastIndexOf(SEPARATOR);
    return end < 0
        ? new ShardName(name, null)
        : new ShardName(name.substring(0, end), name.substring(end + 1));
  }
}
