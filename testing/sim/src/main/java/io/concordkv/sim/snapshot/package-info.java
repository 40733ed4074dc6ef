/// An operator that saves snapshots of the members of a simulated cluster. It restores copies of
/// them into new clusters, with the code of `concord snapshot`.
@NullMarked
package io.concordkv.sim.snapshot;

import org.jspecify.annotations.NullMarked;
