package io.concordkv.mvcc;

import io.concordkv.base.Check;

/// A range query with the rules of etcd's `Range`.
///
/// @param limit 0 or less: no limit
/// @param revision 0 or less: the newest
/// @param minModRevision bounds are inclusive; 0 disables one
/// @param pageBytes the limit of a [#page] in bytes, or 0 for no limit
public record RangeQuery(
    Span span,
    long limit,
    long revision,
    SortOrder order,
    SortTarget target,
    boolean keysOnly,
    boolean countOnly,
    long minModRevision,
    long maxModRevision,
    long minCreateRevision,
    long maxCreateRevision,
    long pageBytes) {
  public RangeQuery {
    Check.that(
        pageBytes == 0
            || (target == SortTarget.KEY
                && order != SortOrder.DESCEND
                && (minModRevision | maxModRevision | minCreateRevision | maxCreateRevision) == 0),
        "a page is in key order, and has no filter");
  }

  /// In the order of the numbers on the wire.
  public enum SortOrder {
    NONE,
    ASCEND,
    DESCEND
  }

  /// In the order of the numbers on the wire.
  public enum SortTarget {
    KEY,
    VERSION,
    CREATE,
    MOD,
    VALUE
  }

  /// All pairs in `span` at the newest revision.
  public static RangeQuery of(Span span) {
    return new RangeQuery(span, 0, 0, SortOrder.NONE, SortTarget.KEY, false, false, 0, 0, 0, 0, 0);
  }

  /// Whether it has a bound for a revision of the keys.
  public boolean filters() {
    return minModRevision != 0
        || maxModRevision != 0
        || minCreateRevision != 0
        || maxCreateRevision != 0;
  }

  public RangeQuery at(long revision) {
    return with(limit, revision, pageBytes);
  }

  public RangeQuery limit(long limit) {
    return with(limit, revision, pageBytes);
  }

  /// Ends the result before the pair with which its memory would exceed `bytes`, but not before the
  /// first one. Only for a read outside a transaction, in key order and without filters.
  public RangeQuery page(long bytes) {
    return with(limit, revision, bytes);
  }

  private RangeQuery with(long limit, long revision, long pageBytes) {
    return new RangeQuery(
        span,
        limit,
        revision,
        order,
        target,
        keysOnly,
        countOnly,
        minModRevision,
        maxModRevision,
        minCreateRevision,
        maxCreateRevision,
        pageBytes);
  }
}
