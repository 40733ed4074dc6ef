/// Partial failures of single machines, and the check that a healthy majority keeps serving.
@NullMarked
package io.concordkv.sim.liveness;

import org.jspecify.annotations.NullMarked;
