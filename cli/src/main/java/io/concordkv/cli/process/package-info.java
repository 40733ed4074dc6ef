/// The commands that run a member as a process, or work on its stopped data directory.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.process;

import org.jspecify.annotations.NullMarked;
