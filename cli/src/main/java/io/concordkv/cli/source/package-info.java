/// Reads a running etcd, for migrations and shadows: its members, changes, pages and users.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.source;

import org.jspecify.annotations.NullMarked;
