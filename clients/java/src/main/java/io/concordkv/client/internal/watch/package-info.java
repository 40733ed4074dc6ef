/// The streams of watches, and the positions from which they continue on another connection.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.watch;

import org.jspecify.annotations.NullMarked;
