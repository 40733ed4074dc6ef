/// The setting `join` on a real network: the calls at the peer port, and the wait of an empty
/// member. The rules are in `node.join`.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.join;

import org.jspecify.annotations.NullMarked;
