/// The simulated nodes: configuration from a seed, start, kill and restart.
@NullMarked
package io.concordkv.sim.cluster;

import org.jspecify.annotations.NullMarked;
