/// Fault injection, planned by the seed.
@NullMarked
package io.concordkv.sim.nemesis;

import org.jspecify.annotations.NullMarked;
