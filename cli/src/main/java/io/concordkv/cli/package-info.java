/// The `concord` command: servers, client commands and an interactive shell.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli;

import org.jspecify.annotations.NullMarked;
