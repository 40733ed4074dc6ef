/// The index of one replica on Lucene, the queries of it, and the merging of responses from several
/// shards. It knows neither the store nor the network.
///
/// This package is internal.
@NullMarked
package io.concordkv.index;

import org.jspecify.annotations.NullMarked;
