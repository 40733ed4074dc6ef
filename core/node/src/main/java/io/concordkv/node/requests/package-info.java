/// The processing of reads and writes: limits, queues and forwarding to the leader.
@NullMarked
package io.concordkv.node.requests;

import org.jspecify.annotations.NullMarked;
