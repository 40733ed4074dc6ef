/// A running node, for servers, tests and the simulator. [Node] has what exists once for a process;
/// [HostedShard] has everything that serves one Raft group.
///
/// This package is internal.
@NullMarked
package io.concordkv.node;

import org.jspecify.annotations.NullMarked;
