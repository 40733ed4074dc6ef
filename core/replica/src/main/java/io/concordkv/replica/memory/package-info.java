/// The limits of the log entries that the groups of a loop keep in memory.
///
/// This package is internal.
@NullMarked
package io.concordkv.replica.memory;

import org.jspecify.annotations.NullMarked;
