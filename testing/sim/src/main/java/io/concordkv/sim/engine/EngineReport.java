package io.concordkv.sim.engine;

import io.concordkv.sim.violation.Violation;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// Result of a seed.
///
/// @param batches number of batches written
/// @param crashes number of crashes, including planned ones
/// @param faults number of disk faults
/// @param losses number of detected corruptions after which the engine restarted empty
/// @param marks the coverage marks reached
/// @param violation the violated guarantee; null if there is none
public record EngineReport(
    long seed,
    String engine,
    long trace,
    long virtualNanos,
    int batches,
    int crashes,
    int faults,
    int losses,
    SortedSet<String> marks,
    @Nullable Violation violation) {
  public boolean failed() {
    return violation != null;
  }
}
