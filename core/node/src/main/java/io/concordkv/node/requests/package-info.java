/// The processing of reads and writes: limits, queues and forwarding to the leader.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.requests;

import org.jspecify.annotations.NullMarked;
