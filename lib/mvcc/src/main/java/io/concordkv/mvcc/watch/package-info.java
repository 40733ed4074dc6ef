/// Watches: the changes of a range as a stream, from any revision that is not compacted.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc.watch;

import org.jspecify.annotations.NullMarked;
