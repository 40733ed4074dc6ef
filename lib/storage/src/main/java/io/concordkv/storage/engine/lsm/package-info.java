/// The engine `lsm`, a log-structured merge-tree.
///
/// This package is internal, except for `TableBuilder`.
@NullMarked
package io.concordkv.storage.engine.lsm;

import org.jspecify.annotations.NullMarked;
