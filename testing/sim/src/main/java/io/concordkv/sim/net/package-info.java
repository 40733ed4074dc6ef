/// The network between simulated nodes. It loses, delays, reorders, repeats and damages frames. It
/// cuts each direction of a link separately. On request, frames first pass the production code that
/// dials and chooses connections.
@NullMarked
package io.concordkv.sim.net;

import org.jspecify.annotations.NullMarked;
