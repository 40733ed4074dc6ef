package io.concordkv.sim;

import io.concordkv.sim.violation.Violation;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// Result of a seed.
///
/// @param trace hash of the run; equal for equal runs
/// @param virtualNanos simulated lifetime of the cluster, in nanoseconds
/// @param decided false if the search for a valid order of all calls was stopped at its limit
/// @param marks the coverage marks reached
/// @param violation null if no check failed
public record SimReport(
    long seed,
    int nodes,
    long trace,
    long virtualNanos,
    long events,
    int faults,
    int elections,
    long commits,
    int calls,
    int unknown,
    boolean decided,
    SortedSet<String> marks,
    @Nullable Violation violation) {
  public boolean failed() {
    return violation != null;
  }
}
