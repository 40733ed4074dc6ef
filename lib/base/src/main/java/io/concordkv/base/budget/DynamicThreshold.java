package io.concordkv.base.budget;

/// Shares one memory among owners without fixed parts, as the dynamic thresholds of network
/// switches do: an owner must leave more memory free the more it holds. So the largest owner is
/// refused first, and all smaller ones can still grow. Internal.
///
/// An owner leaves `min(held, spareBytes) + min(held / 10, maxTenthBytes)` free. The first term
/// keeps room for small owners after several large ones have reached their thresholds.
public record DynamicThreshold(long spareBytes, long maxTenthBytes) {
  private static final int SHARE = 10;

  /// The memory that an owner of `heldBytes` must leave free.
  public long reserveBytes(long heldBytes) {
    return Math.min(heldBytes, spareBytes) + Math.min(heldBytes / SHARE, maxTenthBytes);
  }

  /// The growth after which the owner leaves just its reserve free; negative beyond its threshold.
  public long roomBytes(long heldBytes, long freeBytes) {
    // Each term of the reserve is either at its maximum, or grows with the owner.
    long large = freeBytes - spareBytes;
    long small = freeBytes - heldBytes;
    return Math.max(
        Math.max(large - maxTenthBytes, Math.floorDiv(SHARE * large - heldBytes, SHARE + 1)),
        Math.max(
            Math.floorDiv(small - maxTenthBytes, 2),
            Math.floorDiv(SHARE * small - heldBytes, 2 * SHARE + 1)));
  }
}
