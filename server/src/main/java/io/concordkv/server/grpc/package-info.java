/// Serves gRPC on the HTTP/2 codec of Netty, as `doc/PROTOCOL-HTTP2.md` of gRPC describes it.
///
/// Netty has the frames, HPACK, the states of streams, flow control, and limits against floods.
/// `GrpcConnection` makes a `NetworkCall` of each stream. Services know it as `io.grpc.ServerCall`.
///
/// The reasons are in docs/decisions/0032-grpc-is-served-on-nettys-codec.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.grpc;

import org.jspecify.annotations.NullMarked;
