/// Assembles a running member from its settings: TLS, listeners, peers and the node.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.process;

import org.jspecify.annotations.NullMarked;
