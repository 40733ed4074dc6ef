/// Measures a shadow of etcd: its lag, its cost for etcd, the pause of a switch, and reverse
/// replication.
@NullMarked
package io.concordkv.bench.shadow;

import org.jspecify.annotations.NullMarked;
