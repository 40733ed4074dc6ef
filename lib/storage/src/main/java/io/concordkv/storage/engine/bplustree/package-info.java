/// An engine on disk: a B+Tree of checksummed pages that are never overwritten in place.
///
/// Batches are collected in memory. A checkpoint merges them into the tree: it writes new pages to
/// free space, and then a file header that points to the new root. `docs/formats/bplustree.md`
/// describes the format.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.bplustree;

import org.jspecify.annotations.NullMarked;
