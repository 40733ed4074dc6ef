/// The contract of engines that ingest prepared tables.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.ingest;

import org.jspecify.annotations.NullMarked;
