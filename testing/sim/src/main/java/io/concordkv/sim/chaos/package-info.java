/// Fault tests with real processes: a cluster of real nodes on loopback, under load. A seeded
/// schedule kills, pauses and disconnects nodes, and injects disk and clock faults. The checkers of
/// the simulator then verify the responses to clients and watchers.
///
/// Unlike the simulator, these runs are not repeatable: the seed determines the faults, but not
/// their effects. The tests cover the parts that the simulator replaces: the platform, the real
/// transport, real disks and signals.
@NullMarked
package io.concordkv.sim.chaos;

import org.jspecify.annotations.NullMarked;
