/// Reads a running etcd, for migrations and shadows: its members, changes, pages and users.
@NullMarked
package io.concordkv.cli.source;

import org.jspecify.annotations.NullMarked;
