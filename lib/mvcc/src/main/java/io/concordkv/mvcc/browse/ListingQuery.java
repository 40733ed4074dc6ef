package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.Span;

/// Lists the keys of a span as rows in ascending order.
///
/// A key that has `separator` after its first `prefixLength` bytes belongs to a folder. The name of
/// the folder ends with that separator. Each folder is one row, and so is each other key.
///
/// @param separator ends the name of a folder, or is empty for no folders
/// @param start the page begins `offset` rows after the first row whose name is at least `start`
/// @param limit 0 to [#MAX_ROWS]
/// @param foldersOnly whether only folders count as rows
public record ListingQuery(
    Span span,
    long revision,
    int prefixLength,
    Bytes separator,
    Bytes start,
    long offset,
    int limit,
    boolean foldersOnly)
    implements BrowseQuery {
  public ListingQuery {
    Check.that(offset >= 0 && limit >= 0 && limit <= MAX_ROWS, "a page has a valid size and place");
  }

  @Override
  public long answerBytes() {
    return (long) PAGE_BYTES * limit / MAX_ROWS;
  }

  /// The length of the name of the folder of `key`; -1 if it is in none.
  public int folderLength(Bytes key) {
    if (separator.isEmpty()) {
      return -1;
    }
    byte first = separator.at(0);
    for (int at = prefixLength; at + separator.length() <= key.length(); at++) {
      if (key.at(at) == first && key.slice(at).startsWith(separator)) {
        return at + separator.length();
      }
    }
    return -1;
  }
}
