/// The gRPC services. Each service class lists its methods and connects them to the node. The
/// package `call` runs them.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.rpc;

import org.jspecify.annotations.NullMarked;
