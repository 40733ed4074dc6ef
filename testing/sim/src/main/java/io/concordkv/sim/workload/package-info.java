/// Clients of a simulated cluster: their requests, the responses, and the checks of both.
@NullMarked
package io.concordkv.sim.workload;

import org.jspecify.annotations.NullMarked;
