/// The error that every failed check of the simulator throws.
@NullMarked
package io.concordkv.sim.violation;

import org.jspecify.annotations.NullMarked;
