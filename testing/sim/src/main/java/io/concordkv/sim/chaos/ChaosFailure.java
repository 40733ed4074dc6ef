package io.concordkv.sim.chaos;

/// A violated guarantee, or a cluster that did not recover.
public final class ChaosFailure extends AssertionError {
  ChaosFailure(String what) {
    super(what);
  }

  /// @param seen the evidence for the message
  static void unless(boolean holds, String what, Object seen) {
    if (!holds) {
      throw new ChaosFailure(what + ": " + seen);
    }
  }
}
