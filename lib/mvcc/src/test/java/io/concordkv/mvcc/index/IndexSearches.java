package io.concordkv.mvcc.index;

/// The count of searches, for the tests of other packages.
public final class IndexSearches {
  private IndexSearches() {}

  public static long of(LiveIndex index) {
    return index.searches;
  }
}
