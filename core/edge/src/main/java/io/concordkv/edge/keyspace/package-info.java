/// Selects the keyspace of a call, and passes calls on to nodes that have a replica of it.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.keyspace;

import org.jspecify.annotations.NullMarked;
