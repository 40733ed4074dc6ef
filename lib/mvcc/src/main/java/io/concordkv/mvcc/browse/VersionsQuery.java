package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.Span;

/// Lists the readable versions and deletions of a key, newest first.
///
/// @param revision the page begins with the newest change at or below it
/// @param limit 1 to [#MAX_ROWS]
public record VersionsQuery(Bytes key, long revision, int limit, boolean values)
    implements BrowseQuery {
  public VersionsQuery {
    Check.that(limit > 0 && limit <= MAX_ROWS, "a page has a valid size");
  }

  @Override
  public Span span() {
    return Span.of(key);
  }

  @Override
  public long answerBytes() {
    return values ? PAGE_BYTES : (long) PAGE_BYTES * limit / MAX_ROWS;
  }
}
