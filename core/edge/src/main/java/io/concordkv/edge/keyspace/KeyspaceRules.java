package io.concordkv.edge.keyspace;

import io.concordkv.tls.TlsSettings;
import org.jspecify.annotations.Nullable;

/// How calls select a keyspace, and how they reach another node.
///
/// @param domain the domain of host names that select a keyspace, or empty if host names select
///   none
/// @param tls the settings for connections to the `https://` client addresses of other nodes, or
///   null for the authorities that this machine trusts
public record KeyspaceRules(String domain, @Nullable TlsSettings tls) {
  public static final KeyspaceRules DEFAULT = new KeyspaceRules("", null);
}
