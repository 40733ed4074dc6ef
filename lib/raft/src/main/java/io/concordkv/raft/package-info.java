/// Consensus as a pure state machine (Ongaro and Ousterhout, "In Search of an Understandable
/// Consensus Algorithm", 2014; Ongaro, "Consensus: Bridging Theory and Practice", 2014).
///
/// [io.concordkv.raft.consensus] has no clock, thread, file or socket. Its inputs are ticks and
/// messages. Its output is a [Ready]: the state to persist, the messages to send and the entries to
/// apply. The driver performs this work and reports its completion, which may come much later.
///
/// This package is internal.
@NullMarked
package io.concordkv.raft;

import org.jspecify.annotations.NullMarked;
