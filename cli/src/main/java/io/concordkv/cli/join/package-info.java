/// The command `concord cluster init`. The rules are in `node.join`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.join;

import org.jspecify.annotations.NullMarked;
