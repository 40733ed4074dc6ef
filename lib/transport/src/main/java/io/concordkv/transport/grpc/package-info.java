/// A transport over gRPC streams, for networks that allow no other protocol: docs/formats/frame.md.
/// There is no generated code, because the messages are plain bytes.
///
/// This package is internal.
@NullMarked
package io.concordkv.transport.grpc;

import org.jspecify.annotations.NullMarked;
