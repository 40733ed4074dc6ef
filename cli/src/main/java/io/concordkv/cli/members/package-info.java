/// Stops and removals of members without the loss of a quorum.
@NullMarked
package io.concordkv.cli.members;

import org.jspecify.annotations.NullMarked;
