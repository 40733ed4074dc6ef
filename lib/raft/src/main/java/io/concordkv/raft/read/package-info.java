/// Linearizable reads that wait until the leader is confirmed (Ongaro 2014, section 6.4). All reads
/// that wait share one round of heartbeats.
///
/// This package is internal.
@NullMarked
package io.concordkv.raft.read;

import org.jspecify.annotations.NullMarked;
