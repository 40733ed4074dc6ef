@NullMarked
package io.concordkv.sim.recovery;

import org.jspecify.annotations.NullMarked;
