/// The network front end: one port that serves the gRPC and HTTP API of etcd for one
/// [io.concordkv.node.Node].
///
/// [io.concordkv.server.ConcordServer] owns the sockets. `OnePort` detects the protocol of a
/// connection, the package `http` serves the HTTP paths, and the package `rpc` contains the gRPC
/// services. This module does not interpret requests: it validates them, maps them to the records
/// of the node (package `wire`), and passes them on.
///
/// This package is internal.
@NullMarked
package io.concordkv.server;

import org.jspecify.annotations.NullMarked;
