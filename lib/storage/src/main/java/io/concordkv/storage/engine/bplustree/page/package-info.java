/// Pages of the B+ tree file: their format, their cells and the cache of decoded pages.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.bplustree.page;

import org.jspecify.annotations.NullMarked;
