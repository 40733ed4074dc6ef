package io.concordkv.server.feature;

import io.concordkv.node.Node;
import io.concordkv.server.audit.AuditLog;
import io.concordkv.server.clients.OpenClients;
import io.concordkv.server.keyspace.HostedKeyspaces;
import io.concordkv.server.keyspace.KeyspaceMethods;
import io.concordkv.server.wire.RequestLimits;
import org.jspecify.annotations.Nullable;

/// The parts that exist once in a server, and that its features share.
///
/// @param methods the methods of all keyspaces; they are known when the ports open
/// @param audit null for none
public record ServerContext(
    Node node,
    HostedKeyspaces keyspaces,
    KeyspaceMethods methods,
    OpenClients clients,
    RequestLimits limits,
    @Nullable AuditLog audit) {}
