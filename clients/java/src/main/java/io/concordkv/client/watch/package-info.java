/// The positions of watches, from which they continue on another connection.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.watch;

import org.jspecify.annotations.NullMarked;
