/// Starts programs with the caller's environment, and tracks their subprocesses.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.job;

import org.jspecify.annotations.NullMarked;
