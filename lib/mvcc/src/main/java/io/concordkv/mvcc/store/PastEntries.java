package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveCursor;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.index.RemainingCounts;
import io.concordkv.storage.engine.Order;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The keys that a span had at a past revision, with their metadata. On a worker.
///
/// It takes the cheaper of two ways. Neither reads a value file.
/// - After few changes, the history names their keys, and the live index has all others.
/// - Otherwise it scans the stored keys. With a known count, the scan ends with its page.
final class PastEntries {
  /// A row of the history is read in a fraction of the time for a stored key.
  private static final int ROWS_PER_KEY = 4;

  private static final int FEW_ROWS = 1000;

  /// Limit of the changed keys in memory. Each thread for reads has one such set at a time.
  private static final int MAX_CHANGED_BYTES = 2 << 20;

  private static final int CHANGE_BYTES = 100;

  private final VersionReader versions;
  private final LiveView live;
  private final Span span;
  private final long revision;
  private final RemainingCounts.@Nullable Known known;

  /// Whether each changed key existed at the revision, or null if there are too many changes.
  private final @Nullable NavigableMap<Bytes, Boolean> changed;

  /// @param now the revision of `live` and of the reader's view
  /// @param near from [RemainingCounts#find]
  PastEntries(
      VersionReader versions,
      LiveView live,
      long now,
      RangeQuery query,
      RemainingCounts.@Nullable Known near) {
    this.versions = versions;
    this.live = live;
    span = query.span();
    revision = query.revision();
    long present = live.count(span);
    long skipped = near == null ? 0 : live.count(near.span()) - present;
    known = skipped <= present ? near : null;
    long scanned =
        known == null ? present : skipped + Math.min(present, RangeArrangement.fetches(query));
    long mostRows = (known == null ? FEW_ROWS : 0) + ROWS_PER_KEY * scanned;
    changed = span.single() || now - revision > mostRows ? null : readChanges(mostRows);
  }

  private @Nullable NavigableMap<Bytes, Boolean> readChanges(long mostRows) {
    var found = new TreeMap<Bytes, Boolean>();
    long rows = 0;
    long bytes = 0;
    try (var cursor =
        versions.view.scan(versions.format.historyFrom(revision + 1), Order.ASCENDING)) {
      while (cursor.next()) {
        var key = cursor.value();
        if (span.contains(key) && !found.containsKey(key)) {
          // The present life of the key decides, if it began before or with its first change.
          var entry = live.find(key);
          var first = versions.format.readHistoryKey(cursor.key());
          boolean older = entry != null && entry.createRevision() <= revision;
          boolean created =
              entry != null
                  && entry.version() == 1
                  && entry.main() == first.main()
                  && entry.sub() == first.sub();
          found.put(key.detached(), older || (!created && stored(key) != null));
          bytes += CHANGE_BYTES + key.length();
        }
        if (++rows > mostRows || bytes > MAX_CHANGED_BYTES) {
          return null;
        }
      }
    }
    return found;
  }

  /// Gives `visit` the entries in key order until it returns false. Returns the number of all.
  long forEach(Predicate<LiveEntry> visit) {
    if (changed != null) {
      return merge(changed, visit);
    } else if (known == null) {
      return scan(span, visit, true);
    }
    var _ = scan(span, visit, false);
    var from = known.span().key();
    return known.count()
        - (from.equals(span.key()) ? 0 : scan(new Span(from, span.key()), _ -> false, true));
  }

  private long merge(NavigableMap<Bytes, Boolean> changes, Predicate<LiveEntry> visit) {
    long count = live.count(span);
    var restored = new ArrayDeque<Bytes>();
    for (var change : changes.entrySet()) {
      count -= live.count(Span.of(change.getKey()));
      if (change.getValue()) {
        restored.add(change.getKey());
      }
    }
    count += restored.size();
    var cursor = live.cursor(span);
    var kept = nextKept(cursor);
    boolean wanted = true;
    while (wanted && (kept != null || !restored.isEmpty())) {
      if (kept != null && (restored.isEmpty() || kept.key().compareTo(restored.getFirst()) < 0)) {
        wanted = visit.test(kept);
        kept = nextKept(cursor);
      } else {
        var key = restored.remove();
        var entry = stored(key);
        if (entry == null) {
          throw new CorruptionError(
              "key " + key + " of revision " + revision + " is not in the engine");
        }
        wanted = visit.test(entry);
      }
    }
    return count;
  }

  private @Nullable LiveEntry nextKept(LiveCursor cursor) {
    while (cursor.next()) {
      var entry = cursor.entry();
      if (entry.main() <= revision) {
        return entry;
      }
    }
    return null;
  }

  private @Nullable LiveEntry stored(Bytes key) {
    var found = new ArrayList<LiveEntry>(1);
    return scan(Span.of(key), found::add, false) == 0 ? null : found.getFirst();
  }

  /// Returns the number of keys that it has passed.
  ///
  /// @param counts whether it goes on to the end after `visit` has returned false
  private long scan(Span part, Predicate<LiveEntry> visit, boolean counts) {
    if (part.isEmpty()) {
      return 0;
    }
    var format = versions.format;
    long count = 0;
    boolean wanted = true;
    try (var cursor = versions.view.scan(format.dataRange(part), Order.ASCENDING)) {
      boolean more = cursor.next();
      while (more) {
        var at = format.readDataKey(cursor.key());
        if (at.main() > revision) {
          more = cursor.seek(format.dataSeek(at.key(), revision));
          continue;
        }
        var entry = live.find(at.key());
        if (entry == null || (wanted ? entry.main() : entry.createRevision()) > revision) {
          entry =
              format.readEntry(
                  new KeyspaceFormat.DataKey(at.key().detached(), at.main(), at.sub()), cursor);
        }
        if (entry != null) {
          count++;
          wanted = wanted && visit.test(entry);
        }
        more = (wanted || counts) && !part.single() && format.nextKey(cursor, at.key());
      }
    }
    return count;
  }
}
