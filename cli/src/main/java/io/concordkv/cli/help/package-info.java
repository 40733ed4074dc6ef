/// The layout of `--help`: groups of commands, and examples.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.help;

import org.jspecify.annotations.NullMarked;
