/// The common parts of the engines in memory. [MemoryEngine] implements the engine; each
/// [MemoryContent] is a data structure for its pairs.
///
/// Creating a view copies nothing. Later writes copy the pages, nodes or versions that a view may
/// still read, each once. [Epochs] tells whether such views exist.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.memory;

import org.jspecify.annotations.NullMarked;
