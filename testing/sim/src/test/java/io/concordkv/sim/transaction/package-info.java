@NullMarked
package io.concordkv.sim.transaction;

import org.jspecify.annotations.NullMarked;
