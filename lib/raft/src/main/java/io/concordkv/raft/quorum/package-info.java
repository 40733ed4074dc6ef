/// Majorities: the index that a quorum holds, and the result of a vote. The package knows only
/// member ids, so tests can compare it with plain counting.
///
/// This package is internal.
@NullMarked
package io.concordkv.raft.quorum;

import org.jspecify.annotations.NullMarked;
