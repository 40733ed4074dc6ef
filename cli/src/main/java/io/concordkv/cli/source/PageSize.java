package io.concordkv.cli.source;

/// The number of keys in the pages of a long read. It follows their size. Above [#MIN_KEYS], a page
/// of the largest possible values fits in a quarter of the heap.
public final class PageSize {
  private static final long PAGE_BYTES = 4 << 20;
  private static final int FIRST_KEYS = 16;
  private static final int MAX_KEYS = 4096;

  /// Fewer keys would need too many round trips in a small heap.
  private static final int MIN_KEYS = 64;

  private final long maxKeys;
  private long keys = FIRST_KEYS;

  /// @param largestValue in bytes
  public PageSize(long largestValue) {
    maxKeys = Math.clamp(Runtime.getRuntime().maxMemory() / 4 / largestValue, MIN_KEYS, MAX_KEYS);
  }

  public long keys() {
    return keys;
  }

  /// Follows a page of `bytes`.
  ///
  /// @param full whether it had as many keys as allowed
  public void observe(long bytes, boolean full) {
    if (bytes > PAGE_BYTES) {
      keys = Math.max(1, keys / 2);
    } else if (bytes < PAGE_BYTES / 2 && full) {
      keys = Math.min(maxKeys, keys * 2);
    }
  }
}
