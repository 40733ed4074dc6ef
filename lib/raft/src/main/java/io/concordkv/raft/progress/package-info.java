/// The leader's view of one follower: its last matching entry, the next entry to send and the
/// appends in flight. This package handles only indexes; the leader creates the messages.
///
/// This package is internal.
@NullMarked
package io.concordkv.raft.progress;

import org.jspecify.annotations.NullMarked;
