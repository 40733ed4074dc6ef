/// Tests of the replicated state of transactions, through the state machine of a shard.
@NullMarked
package io.concordkv.node.intent;

import org.jspecify.annotations.NullMarked;
