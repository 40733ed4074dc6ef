/// The command `concord keyspace`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.keyspace;

import org.jspecify.annotations.NullMarked;
