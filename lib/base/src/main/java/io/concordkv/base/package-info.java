/// Basic types and checks that all modules share.
///
/// This package knows nothing of clusters. [Bytes] is the type of all keys and values, and its
/// order is the order of the store. [ByteWriter] and [ByteReader] encode all formats; integers are
/// big-endian, so encoded keys sort like their numbers. [Check] stops the node when an invariant is
/// broken. A [CorruptionError] reports damaged data. A [ConcordException] reports a mistake of the
/// caller or an outcome to handle.
///
/// The interfaces to the outside world (time, random numbers, files, threads) are in `base.env`.
@NullMarked
package io.concordkv.base;

import org.jspecify.annotations.NullMarked;
