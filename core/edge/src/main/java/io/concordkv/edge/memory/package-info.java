/// The memory of calls: their requests, streams and responses reserve from the budget of the
/// process, in the name of their keyspace. [MemoryMonitor] checks that budget against the real
/// memory.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.memory;

import org.jspecify.annotations.NullMarked;
