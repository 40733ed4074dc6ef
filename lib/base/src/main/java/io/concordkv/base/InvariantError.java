package io.concordkv.base;

/// An invariant does not hold, which is a defect of this program. Never catch it to continue.
public final class InvariantError extends Error {
  /// Reports a violation; `invariant` states the condition that should have been true.
  public InvariantError(String invariant) {
    super("invariant broken: " + invariant);
  }
}
