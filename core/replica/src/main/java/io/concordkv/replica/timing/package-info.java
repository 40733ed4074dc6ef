/// The ticks of Raft, what arrives too early, and the steps in which writes wait: log, disk,
/// quorum, application.
///
/// This package is internal.
@NullMarked
package io.concordkv.replica.timing;

import org.jspecify.annotations.NullMarked;
