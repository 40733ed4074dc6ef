package io.concordkv.edge.feature;

import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.clients.OpenClients;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.Node;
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
