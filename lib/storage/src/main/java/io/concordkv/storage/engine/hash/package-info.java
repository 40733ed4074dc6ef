/// A hash table with open addressing in pages that split one by one (Fagin et al., "Extendible
/// Hashing", 1979). It is unordered, so a scan collects the pairs in its range and sorts them.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.hash;

import org.jspecify.annotations.NullMarked;
