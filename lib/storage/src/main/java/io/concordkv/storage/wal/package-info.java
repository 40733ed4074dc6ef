/// The write-ahead log. Each event loop has one, shared by its Raft groups, so that one sync serves
/// many records.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.wal;

import org.jspecify.annotations.NullMarked;
