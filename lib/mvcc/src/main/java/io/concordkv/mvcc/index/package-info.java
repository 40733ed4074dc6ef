/// An index of all live keys in memory: a B+ tree that is copied on write, so that workers read
/// frozen views of it. [LiveIndex] is the entry point.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc.index;

import org.jspecify.annotations.NullMarked;
