package io.concordkv.server;

import io.concordkv.edge.local.LocalMethods;
import io.concordkv.server.http.HttpFront;
import io.concordkv.server.rpc.KeyspaceStreams;
import org.jspecify.annotations.Nullable;

/// The handlers of the calls to one keyspace.
///
/// @param methods for gRPC calls
/// @param http for HTTP requests
/// @param passing as `methods`, for requests that are encoded and answers that are messages; null
///   if this node serves the keyspace
/// @param streams null: another node serves the keyspace, or none
record KeyspaceHandlers(
    LocalMethods methods,
    HttpFront http,
    @Nullable LocalMethods passing,
    @Nullable KeyspaceStreams streams) {}
