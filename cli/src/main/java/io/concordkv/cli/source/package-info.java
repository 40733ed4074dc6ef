/// Reads a running etcd, for migrations and shadows: its changes, its pages and its users.
@NullMarked
package io.concordkv.cli.source;

import org.jspecify.annotations.NullMarked;
