/// The gRPC name resolver that the Java client and the server share. The subpackages are generated.
///
/// This package is internal.
@NullMarked
package io.concordkv.proto;

import org.jspecify.annotations.NullMarked;
