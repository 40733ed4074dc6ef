/// A transport over gRPC streams, for networks that allow no other protocol: docs/formats/frame.md.
/// There is no generated code, because the messages are plain bytes.
@NullMarked
package io.concordkv.transport.grpc;

import org.jspecify.annotations.NullMarked;
