package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// The number of keys behind the last pages of running lists. Each page must name that number, and
/// the live index knows it only for the present revision. On the loop.
public final class RemainingCounts {
  private static final int MAX_BYTES = 32 << 10;
  private static final int ENTRY_BYTES = 160;

  private final ArrayDeque<Known> entries = new ArrayDeque<>(0);

  /// The memory of all entries; at most [#MAX_BYTES].
  private long bytes;

  /// The number of keys that `span` had at `revision`.
  public record Known(long revision, Span span, long count) {
    private long bytes() {
      return (long) ENTRY_BYTES + span.key().length() + span.end().length();
    }
  }

  /// The count of `span`, or of the nearest longer span with the same end. Returns null if none is
  /// known.
  public @Nullable Known find(long revision, Span span) {
    Known best = null;
    for (var each : entries) {
      if (each.revision == revision
          && each.span.end().equals(span.end())
          && each.span.contains(span.key())
          && (best == null || each.span.key().compareTo(best.span.key()) > 0)) {
        best = each;
      }
    }
    return best;
  }

  /// Notes that a page of `span` has ended at `last`, and that `count` keys follow.
  public void add(long revision, Span span, Bytes last, long count) {
    var used = find(revision, span);
    if (used != null && used.span.equals(span) && entries.remove(used)) {
      bytes -= used.bytes();
    }
    entries.add(new Known(revision, new Span(last.successor(), span.end().detached()), count));
    bytes += entries.getLast().bytes();
    while (bytes > MAX_BYTES) {
      bytes -= entries.remove().bytes();
    }
  }
}
