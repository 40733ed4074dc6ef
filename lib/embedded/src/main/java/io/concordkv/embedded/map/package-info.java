/// Named maps with typed keys and values: [StoredMap] and [Codec].
///
/// This package is part of the API. Entries are ordinary key-value pairs of a
/// [io.concordkv.embedded.ConcordDb], which also records each map's codecs. Both formats are in
/// docs/formats/maps.md.
@NullMarked
package io.concordkv.embedded.map;

import org.jspecify.annotations.NullMarked;
