/// Mutation tests: known bugs of consensus and storage systems. A small patch restores each bug in
/// a copy of one source file. The swarm tests must detect it.
@NullMarked
package io.concordkv.sim.mutant;

import org.jspecify.annotations.NullMarked;
