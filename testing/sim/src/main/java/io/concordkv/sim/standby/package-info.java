/// Simulates a primary cluster and its standby, with switchovers, failovers and faults.
@NullMarked
package io.concordkv.sim.standby;

import org.jspecify.annotations.NullMarked;
