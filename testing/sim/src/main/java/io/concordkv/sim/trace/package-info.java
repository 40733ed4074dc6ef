/// The events of a run as readable text.
@NullMarked
package io.concordkv.sim.trace;

import org.jspecify.annotations.NullMarked;
