package io.concordkv.sim.mutant;

/// Result of one seed, in types that all class loaders share.
///
/// @param check name of the check that found a fault; empty if none did
/// @param what description of the fault
public record SeedResult(
    long virtualNanos, int faults, int elections, long trace, String check, String what) {
  public boolean noticed() {
    return !check.isEmpty();
  }
}
