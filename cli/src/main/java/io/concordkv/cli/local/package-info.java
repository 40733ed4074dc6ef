/// A small cluster of processes on this machine.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.local;

import org.jspecify.annotations.NullMarked;
