/// The layout of `--help`: groups of commands, and examples.
@NullMarked
package io.concordkv.cli.help;

import org.jspecify.annotations.NullMarked;
