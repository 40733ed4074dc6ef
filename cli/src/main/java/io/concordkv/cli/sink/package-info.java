/// The command `sink`: a client that passes the changes of a prefix to a plugin.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.sink;

import org.jspecify.annotations.NullMarked;
