/// Multi-Raft: the groups of one event loop. [ReplicaHost] owns the shared log and the shared
/// transport. Each [Replica] drives one group: it persists the entries of Raft in the log, sends
/// its messages over the transport, and passes committed entries to the [StateMachine] of the
/// group.
///
/// This package is internal.
@NullMarked
package io.concordkv.replica;

import org.jspecify.annotations.NullMarked;
