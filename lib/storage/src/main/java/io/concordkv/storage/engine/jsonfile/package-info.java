/// An engine with a human-readable file: one JSON document, which each save replaces atomically.
/// For tests and teaching; the size of the file is limited.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.jsonfile;

import org.jspecify.annotations.NullMarked;
