/// The levels of the tree: which tables belong to the content, and the files behind them.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.level;

import org.jspecify.annotations.NullMarked;
