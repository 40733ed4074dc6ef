/// The shards and the stored cursors of scans.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.scan;

import org.jspecify.annotations.NullMarked;
