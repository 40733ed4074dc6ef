/// The interactive shell.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.shell;

import org.jspecify.annotations.NullMarked;
