/// TLS on the ports for clients, and the identity that a client proves with its certificate.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.secure;

import org.jspecify.annotations.NullMarked;
