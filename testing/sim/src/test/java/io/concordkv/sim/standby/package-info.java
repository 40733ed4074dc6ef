@NullMarked
package io.concordkv.sim.standby;

import org.jspecify.annotations.NullMarked;
