/// The commands `concord dump`, which print the files of a node. They take no lock and write
/// nothing to its directory, so the node may run.
///
/// The code that writes a format also reads it here. The result of a command is found by applying
/// it to a copy-on-write view of the files ([OverlayFiles]).
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.dump;

import org.jspecify.annotations.NullMarked;
