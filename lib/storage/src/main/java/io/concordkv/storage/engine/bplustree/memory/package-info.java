/// A B+Tree in memory (Comer, "The Ubiquitous B-Tree", 1979): a [MemoryTree] of [InnerNode]s and
/// [LeafNode]s, whose entries refer to the pairs. A [PairLookupCache] saves searches.
///
/// Nodes have no links to their neighbours. Views need unchanged nodes, so each copy of a node
/// would force a copy of its neighbour, and so on. A [MemoryTreeWalk] keeps the path from the root
/// instead, which finds the next leaf at the same cost.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.bplustree.memory;

import org.jspecify.annotations.NullMarked;
