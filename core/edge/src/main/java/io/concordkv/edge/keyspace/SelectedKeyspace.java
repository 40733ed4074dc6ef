package io.concordkv.edge.keyspace;

import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// The headers [KeyspaceSelector#HEADER] and [ShardName#HEADER] of a call.
public final class SelectedKeyspace {
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of(KeyspaceSelector.HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private SelectedKeyspace() {}

  /// The value of the header for keyspaces; null if there is none.
  public static @Nullable String keyspace(Metadata headers) {
    return value(headers, HEADER);
  }

  /// Adds the header for keyspaces to a call that has none.
  public static void select(Metadata headers, String keyspace) {
    headers.put(HEADER, keyspace);
  }

  /// Prepares the headers of a call for a new request to its whole keyspace, which this member may
  /// forward even if the call has used up its hops.
  public static void reselect(Metadata headers) {
    headers.discardAll(ShardName.KEY);
    headers.discardAll(RequestProxy.PASSED);
    headers.discardAll(RequestProxy.PASSED_TWICE);
  }

  /// The value of the header for shards; null if there is none.
  public static @Nullable String shard(Metadata headers) {
    return value(headers, ShardName.KEY);
  }

  /// Several values give an invalid name. A proxy may have added one to that of the client.
  private static @Nullable String value(Metadata headers, Metadata.Key<String> header) {
    var values = headers.getAll(header);
    return values == null ? null : String.join(",", values);
  }
}
