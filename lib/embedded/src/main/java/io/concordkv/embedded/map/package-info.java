/// Named maps with typed keys and values: [StoredMap] and [Codec].
///
/// This package is part of the API. It is a layer above the public methods of
/// [io.concordkv.embedded.ConcordDb], and has no state of its own. The layout of the keys is
/// docs/formats/maps.md.
@NullMarked
package io.concordkv.embedded.map;

import org.jspecify.annotations.NullMarked;
