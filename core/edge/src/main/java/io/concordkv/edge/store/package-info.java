/// Reads and commits over several keyspaces: the parts of the service `Store`. Each keyspace checks
/// the user of its part itself.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.store;

import org.jspecify.annotations.NullMarked;
