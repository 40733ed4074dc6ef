/// The course of a gRPC call: its message is read, the rules admit it, and its answer is written.
/// `UnaryMethod` runs the methods with one answer, and `OpenStreams` tracks the long-lived streams.
///
/// Calls arrive on the I/O threads and must not block them. Replies arrive on the loop of the node,
/// which also writes them, so each call has one writer at a time.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.call;

import org.jspecify.annotations.NullMarked;
