/// Stops and removals of members without the loss of a quorum.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.members;

import org.jspecify.annotations.NullMarked;
