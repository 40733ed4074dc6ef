package io.concordkv.server;

import io.concordkv.edge.local.LocalMethods;
import io.concordkv.server.http.HttpFront;
import io.concordkv.server.rpc.KeyspaceStreams;
import org.jspecify.annotations.Nullable;

/// The handlers of the calls to one keyspace.
///
/// @param methods for gRPC calls
/// @param http for HTTP requests
/// @param passing the methods for encoded requests with responses as messages, or null if this node
///   serves the keyspace
/// @param streams the streams of the keyspace, or null unless this node serves it
record KeyspaceHandlers(
    LocalMethods methods,
    HttpFront http,
    @Nullable LocalMethods passing,
    @Nullable KeyspaceStreams streams) {}
