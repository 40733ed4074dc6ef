/// One member of a Raft group: elections, replication, reads and changes of the configuration.
/// [RaftNode] is the entry point.
///
/// This package is internal.
@NullMarked
package io.concordkv.raft.consensus;

import org.jspecify.annotations.NullMarked;
