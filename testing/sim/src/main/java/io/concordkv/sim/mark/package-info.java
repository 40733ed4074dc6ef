/// Coverage marks: rare events that some runs must reach. Otherwise the runs do not test them.
@NullMarked
package io.concordkv.sim.mark;

import org.jspecify.annotations.NullMarked;
