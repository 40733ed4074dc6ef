/// Leases: keys that exist as long as their lease is kept alive.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc.lease;

import org.jspecify.annotations.NullMarked;
