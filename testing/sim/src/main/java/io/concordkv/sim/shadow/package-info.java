/// Simulates migrations from etcd: the real protocol and keyspace, with models of etcd and of the
/// copy of data.
@NullMarked
package io.concordkv.sim.shadow;

import org.jspecify.annotations.NullMarked;
