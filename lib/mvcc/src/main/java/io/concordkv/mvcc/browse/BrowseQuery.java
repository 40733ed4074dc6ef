package io.concordkv.mvcc.browse;

import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;

/// A read whose response is one page of rows.
public sealed interface BrowseQuery permits ListingQuery, UsageQuery, VersionsQuery {
  /// Limit of the rows of a page.
  int MAX_ROWS = 1000;

  /// The size at which a page of [#MAX_ROWS] ends early.
  int PAGE_BYTES = 1 << 20;

  /// The keys that it reads. It needs the permission to read all of them.
  Span span();

  /// 0 or less: the newest.
  long revision();

  /// The memory to reserve for the response.
  long answerBytes();

  /// The range that reads the same keys.
  default RangeQuery range() {
    return RangeQuery.of(span()).at(revision());
  }
}
