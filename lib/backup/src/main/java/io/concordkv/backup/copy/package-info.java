/// Copies the journals of a cluster to a destination, and finds the cuts that divide no
/// transaction.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.copy;

import org.jspecify.annotations.NullMarked;
