package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.browse.ListingQuery;
import io.concordkv.mvcc.browse.ListingScan;
import io.concordkv.mvcc.browse.PageSpace;
import io.concordkv.mvcc.browse.UsageQuery;
import io.concordkv.mvcc.browse.UsageSums;
import io.concordkv.mvcc.browse.VersionsQuery;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;

/// A keyspace at one point in time, for queries on a worker. Freezing takes O(1). It holds a view
/// of the engine until it is read or closed.
public final class FrozenKeyspace implements AutoCloseable {
  /// The size of the versions at which a page of a [UsageQuery] ends early.
  private static final int USAGE_READ_BYTES = 16 << 20;

  private final LiveView live;
  private final View view;
  private final KeyspaceFormat format;
  private final KeyspaceFormat.Meta meta;

  private boolean closed;

  FrozenKeyspace(LiveView live, View view, KeyspaceFormat format, KeyspaceFormat.Meta meta) {
    this.live = live;
    this.view = view;
    this.format = format;
    this.meta = meta;
  }

  /// Reads one page and closes this object. The page takes at most `mostBytes` of memory.
  ///
  /// Throws [ConcordException]: compacted or future revision, or a first row above `mostBytes`.
  public BrowsePage read(BrowseQuery query, long mostBytes) {
    try (this) {
      return page(query, mostBytes);
    }
  }

  private BrowsePage page(BrowseQuery query, long mostBytes) {
    var wrong = RangeArrangement.wrong(query.range(), meta.revision(), meta.compactRevision());
    if (wrong != null) {
      throw new ConcordException(wrong);
    }
    long revision = query.revision() > 0 ? query.revision() : meta.revision();
    var space = new PageSpace(mostBytes);
    return switch (query) {
      case ListingQuery listing -> {
        var scan = new ListingScan(listing, space, meta.revision());
        if (revision == meta.revision()) {
          yield scan.latest(live);
        }
        var _ =
            new PastEntries(
                    new VersionReader(view, format),
                    live,
                    meta.revision(),
                    RangeQuery.of(query.span()).at(revision),
                    null)
                .forEach(entry -> {
                  scan.add(
                      entry.key(),
                      new BrowsePage.Version(
                          entry.main(),
                          entry.createRevision(),
                          entry.version(),
                          entry.lease(),
                          entry.valueBytes(),
                          Bytes.EMPTY));
                  return true;
                });
        yield scan.result();
      }
      case VersionsQuery versions -> versions(versions, revision, space);
      case UsageQuery usage -> usage(usage, revision, new UsageSums(usage, mostBytes));
    };
  }

  /// Counts the versions as [SupersededScan] does. A page may end between two revisions of a key,
  /// because one key can have millions.
  private BrowsePage usage(UsageQuery query, long revision, UsageSums sums) {
    var key = query.start().key();
    // The revision of the previous counted row of `key`.
    long newer = key.isEmpty() ? 0 : query.start().countedRevision();
    var all = format.dataRange(query.span());
    var from =
        key.isEmpty()
            ? all.from()
            : format.dataSeek(key, newer > 0 ? Math.min(revision, newer - 1) : revision);
    long readBytes = 0;
    UsageQuery.Position next = null;
    try (var cursor = view.scanOnce(new KeyRange(from, all.to()), Order.ASCENDING)) {
      for (int rows = 0; cursor.next(); rows++) {
        var at = format.readDataKey(cursor.key());
        if (!at.key().equals(key)) {
          key = at.key();
          newer = 0;
        }
        boolean full = rows >= query.limit() || readBytes >= USAGE_READ_BYTES || sums.isFull();
        if (full && rows > 0 && at.main() != newer) {
          next = new UsageQuery.Position(key.detached(), newer);
          break;
        }
        var version = format.readEntry(at, cursor);
        long bytes = (long) key.length() + (version == null ? 0 : version.valueBytes());
        readBytes += bytes;
        if (at.main() <= revision) {
          long supersededBy = version == null ? at.main() : newer;
          if (supersededBy == 0 || supersededBy > meta.compactRevision()) {
            sums.add(key, bytes, supersededBy == 0);
          }
          newer = at.main();
        }
      }
    }
    return sums.result(meta.revision(), meta.compactRevision(), next);
  }

  /// The versions of a key are adjacent rows. Rows that only await their purge are left out, so all
  /// members give the same response.
  private BrowsePage versions(VersionsQuery query, long revision, PageSpace space) {
    long compacted = meta.compactRevision();
    var found = new ArrayList<BrowsePage.Version>();
    var rows = new KeyRange(format.dataSeek(query.key(), revision), format.dataPast(query.key()));
    boolean more = false;
    try (var cursor = view.scan(rows, Order.ASCENDING)) {
      for (long newer = Long.MAX_VALUE; newer > compacted && cursor.next(); ) {
        long main = format.readDataKey(cursor.key()).main();
        var stored = format.readVersion(cursor.value());
        if (main < newer && (main >= compacted || !stored.tombstone())) {
          var value = query.values() ? stored.value() : Bytes.EMPTY;
          more = found.size() == query.limit() || !space.take(value.length());
          if (more) {
            break;
          }
          found.add(stored.summary(main, value.detached()));
        }
        newer = main;
      }
    }
    return new BrowsePage.Versions(meta.revision(), found, more, compacted);
  }

  /// Call it in place of [#read].
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      view.close();
    }
  }
}
