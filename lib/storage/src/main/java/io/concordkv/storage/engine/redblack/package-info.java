/// A red-black tree (Guibas and Sedgewick, 1978) without an object for each node: [RedBlackTree]
/// over [RedBlackNodes].
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.redblack;

import org.jspecify.annotations.NullMarked;
