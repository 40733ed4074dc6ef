/// Queries and results for tools that browse a keyspace: the folders and keys below a prefix, their
/// sizes, and the versions of a key. `store.FrozenKeyspace` runs them.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc.browse;

import org.jspecify.annotations.NullMarked;
