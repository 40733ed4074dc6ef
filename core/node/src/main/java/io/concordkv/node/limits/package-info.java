/// Keeps all shards of a node within its memory, its disk and its open files. The reasons are in
/// docs/decisions/0020-one-budget-for-memory.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.limits;

import org.jspecify.annotations.NullMarked;
