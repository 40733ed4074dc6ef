/// The budgets of a process. Each holder of memory reserves from [MemoryBudget] before it grows, so
/// no client can exhaust the heap.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.budget;

import org.jspecify.annotations.NullMarked;
