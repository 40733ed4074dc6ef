/// Datacenters in the simulator: their distances, the loss of one, and reads with a bounded age.
@NullMarked
package io.concordkv.sim.site;

import org.jspecify.annotations.NullMarked;
