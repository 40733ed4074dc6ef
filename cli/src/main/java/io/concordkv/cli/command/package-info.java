/// The commands that connect to a cluster, one class each.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.command;

import org.jspecify.annotations.NullMarked;
