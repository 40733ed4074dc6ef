/// Simulates an operator who sends commands for backups and standbys in any order.
@NullMarked
package io.concordkv.sim.operator;

import org.jspecify.annotations.NullMarked;
