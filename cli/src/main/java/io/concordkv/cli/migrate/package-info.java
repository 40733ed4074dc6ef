/// The migration of a running etcd cluster into a running ConcordKV cluster.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.migrate;

import org.jspecify.annotations.NullMarked;
