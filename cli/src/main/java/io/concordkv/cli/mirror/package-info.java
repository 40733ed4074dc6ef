/// The command that copies keys to another cluster and keeps them equal.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.mirror;

import org.jspecify.annotations.NullMarked;
