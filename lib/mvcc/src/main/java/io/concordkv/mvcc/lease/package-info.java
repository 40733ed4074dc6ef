/// Leases: keys that exist as long as their lease is kept alive.
@NullMarked
package io.concordkv.mvcc.lease;

import org.jspecify.annotations.NullMarked;
