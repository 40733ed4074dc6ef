package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.Span;

/// Sums one page of the stored versions below a prefix, by folder.
///
/// The name of a folder ends with `separator`, and has at least one more byte after its parent. So
/// `/a/b` is in the folder `/a/`, and in no folder `/`.
///
/// @param revision the scan ignores later changes
/// @param separator ends the name of a folder, or is empty for no folders
/// @param depth the levels of folders, 0 to [#MAX_DEPTH]
/// @param limit the most versions that the page reads
public record UsageQuery(
    Bytes prefix, long revision, Bytes separator, int depth, Position start, int limit)
    implements BrowseQuery {
  public static final int MAX_DEPTH = 16;

  /// Limit of the name of a folder. Later separators of a key are ignored.
  private static final int MAX_NAME_BYTES = 4096;

  /// The place at which a page begins.
  ///
  /// @param key the key at which the page starts, or empty for the first key
  /// @param countedRevision the oldest revision of `key` that earlier pages have counted, or 0 if
  ///   they have counted none
  public record Position(Bytes key, long countedRevision) {
    public static final Position FIRST = new Position(Bytes.EMPTY, 0);
  }

  public UsageQuery {
    Check.that(depth >= 0 && depth <= MAX_DEPTH && limit > 0, "a page has a valid size");
    Check.that(start.key.isEmpty() || start.key.startsWith(prefix), "a page is within its prefix");
  }

  @Override
  public Span span() {
    return Span.prefix(prefix);
  }

  @Override
  public long answerBytes() {
    return PAGE_BYTES / 4;
  }

  /// The length of the name of the next folder of `key`; -1 if it is in no further one.
  int folderLength(Bytes key, int parentLength) {
    if (separator.isEmpty()) {
      return -1;
    }
    int last = Math.min(key.length(), MAX_NAME_BYTES) - separator.length();
    for (int at = parentLength + 1; at <= last; at++) {
      if (key.at(at) == separator.at(0) && key.slice(at).startsWith(separator)) {
        return at + separator.length();
      }
    }
    return -1;
  }
}
