package io.concordkv.server.keyspace;

import io.concordkv.tls.TlsSettings;
import org.jspecify.annotations.Nullable;

/// How calls select a keyspace, and how they reach another node.
///
/// @param domain the domain of host names that select a keyspace; empty: host names select none
/// @param tls for connections to the client addresses of other nodes with `https://`; null: the
///   authorities that this machine trusts
/// @param closeNew whether new keyspaces are closed while the default keyspace has authentication
/// @param exclusivePorts whether the listen address of a keyspace refuses all other keyspaces
public record KeyspaceRules(
    String domain, @Nullable TlsSettings tls, boolean closeNew, boolean exclusivePorts) {
  public static final KeyspaceRules DEFAULT = new KeyspaceRules("", null);

  /// New keyspaces are open, and each listen address serves all keyspaces.
  public KeyspaceRules(String domain, @Nullable TlsSettings tls) {
    this(domain, tls, false, false);
  }
}
