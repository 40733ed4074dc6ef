/// Tests of the rules of transactions, against a small model of shards, networks and clients.
@NullMarked
package io.concordkv.txn;

import org.jspecify.annotations.NullMarked;
