/// Transactions over several keyspaces in a simulated cluster: transfers between accounts, and the
/// checks of their outcomes.
@NullMarked
package io.concordkv.sim.transaction;

import org.jspecify.annotations.NullMarked;
