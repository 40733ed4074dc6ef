/// Basic types and checks that all modules share.
///
/// This package knows nothing of clusters. [Bytes] is the type of all keys and values, and its
/// order is the order of the store. [Check] stops the node when an invariant is broken. A
/// [CorruptionError] reports damaged data. A [ConcordException] reports a mistake of the caller or
/// an outcome to handle.
@NullMarked
package io.concordkv.base;

import org.jspecify.annotations.NullMarked;
