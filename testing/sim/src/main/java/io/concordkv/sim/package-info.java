/// The cluster simulator: real nodes in one thread, under virtual time. The seed determines the
/// failures of the network, disks and processes.
///
/// [SimRun] runs one seed from the first start to the last comparison. [ClusterSim] is the program
/// that runs many seeds. The packages: `cluster` starts and stops nodes, and `net` carries their
/// frames. `nemesis` injects faults, and `workload` simulates clients. `oracle` checks invariants
/// from outside after every event, and `check` verifies the history of the clients.
@NullMarked
package io.concordkv.sim;

import org.jspecify.annotations.NullMarked;
