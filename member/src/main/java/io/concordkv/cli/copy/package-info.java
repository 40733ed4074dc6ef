/// The connection of a copy job to a cluster in other processes.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.copy;

import org.jspecify.annotations.NullMarked;
