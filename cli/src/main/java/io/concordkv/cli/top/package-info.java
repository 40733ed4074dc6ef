/// `concord top`: the load of a cluster in a terminal.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.top;

import org.jspecify.annotations.NullMarked;
