/// Measures a shadow of etcd: its lag, its cost for etcd, the pause of a switch, and the way back.
@NullMarked
package io.concordkv.bench.shadow;

import org.jspecify.annotations.NullMarked;
