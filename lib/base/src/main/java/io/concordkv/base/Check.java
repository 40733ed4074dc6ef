package io.concordkv.base;

/// Assertions that are always enabled. A node with a broken invariant has to stop, because its
/// messages and writes can no longer be trusted.
public final class Check {
  private Check() {}

  /// Throws an [InvariantError], which stops the node, unless `holds`.
  public static void that(boolean holds, String invariant) {
    if (!holds) {
      throw new InvariantError(invariant);
    }
  }

  /// Throws an [InvariantError] unless `holds`. `invariant` is a [String#format] pattern for
  /// `first` and `second`.
  public static void that(boolean holds, String invariant, long first, long second) {
    if (!holds) {
      throw new InvariantError(invariant.formatted(first, second));
    }
  }
}
