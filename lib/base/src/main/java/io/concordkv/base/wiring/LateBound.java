package io.concordkv.base.wiring;

import io.concordkv.base.InvariantError;
import org.jspecify.annotations.Nullable;

/// A part that its owner gets after its construction, because each needs the other. A forgotten
/// part fails at its first use, where a default could disable a check.
public final class LateBound<T> {
  private final String name;

  /// The part, or null until it is set.
  private @Nullable T part;

  /// @param name of the part, for the error
  public LateBound(String name) {
    this.name = name;
  }

  public void set(T part) {
    this.part = part;
  }

  /// @throws InvariantError if the part was not set
  public T get() {
    if (part == null) {
      throw new InvariantError(name + " is set before its first use");
    }
    return part;
  }
}
