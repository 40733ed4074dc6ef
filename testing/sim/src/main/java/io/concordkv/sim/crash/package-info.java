/// Crash tests with real processes that use an embedded store and are killed at any time. After a
/// restart, acknowledged writes must exist as the durability setting promises. No write may exist
/// in part.
///
/// The seed determines the operations of each thread and the options of the store. The exact time
/// of a kill varies.
@NullMarked
package io.concordkv.sim.crash;

import org.jspecify.annotations.NullMarked;
