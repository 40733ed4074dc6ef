/// Writes the log of a node to its outputs, as text or JSON.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.logging;

import org.jspecify.annotations.NullMarked;
