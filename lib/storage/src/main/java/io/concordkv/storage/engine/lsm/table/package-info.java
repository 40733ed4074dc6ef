/// Tables and value files: immutable files of sorted pairs, and of large values.
///
/// The formats are `docs/formats/sstable.md` and `docs/formats/values.md`.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.table;

import org.jspecify.annotations.NullMarked;
