/// The engine `lsm`, a log-structured merge-tree.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm;

import org.jspecify.annotations.NullMarked;
