package io.concordkv.base;

/// An invariant does not hold, which is a defect of this program. Never catch it to continue.
public final class InvariantError extends Error {
  public InvariantError(String invariant) {
    super("invariant broken: " + invariant);
  }
}
