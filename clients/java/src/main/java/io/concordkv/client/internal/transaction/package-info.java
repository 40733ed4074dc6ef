/// The execution of transactions: runs of a block, their backends, locks and retries.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
