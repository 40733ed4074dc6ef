/// Throughput of simulated clusters of different sizes, whose nodes have a finite capacity.
@NullMarked
package io.concordkv.sim.scale;

import org.jspecify.annotations.NullMarked;
