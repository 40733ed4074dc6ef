/// Invariants of the cluster, checked from outside with a view of all nodes at once. Most names
/// start with a number, such as I1. docs/internals/checks.md lists them.
@NullMarked
package io.concordkv.sim.oracle;

import org.jspecify.annotations.NullMarked;
