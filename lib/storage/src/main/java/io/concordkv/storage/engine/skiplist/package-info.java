/// A skip list in memory (Pugh, 1990): the simplest engine, and the reference for the others.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.skiplist;

import org.jspecify.annotations.NullMarked;
