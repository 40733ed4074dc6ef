/// The write buffer of engines on disk: a [Memtable] over a [VersionedMap].
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.memtable;

import org.jspecify.annotations.NullMarked;
