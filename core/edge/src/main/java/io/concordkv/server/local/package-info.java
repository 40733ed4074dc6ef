/// Calls of gRPC methods that start in this process. They pass the same checks as calls from the
/// network.
@NullMarked
package io.concordkv.server.local;

import org.jspecify.annotations.NullMarked;
