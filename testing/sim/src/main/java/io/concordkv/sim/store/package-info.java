/// Simulation of embedded stores: clients with transactions, backups and restores, on a machine
/// with crashes and disk faults. [StoreRun] runs one seed and compares the results with the model,
/// [StoreModel].
@NullMarked
package io.concordkv.sim.store;

import org.jspecify.annotations.NullMarked;
