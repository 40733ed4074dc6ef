/// The network between simulated nodes. It loses, delays, reorders, repeats and damages frames. It
/// cuts each direction of a link separately.
@NullMarked
package io.concordkv.sim.net;

import org.jspecify.annotations.NullMarked;
