package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.index.LiveView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Counts the rows of one [ListingQuery], and collects those of its page. On a worker.
///
/// | listing | cost |
/// |---|---|
/// | without folders | O(log n) for each row of the page |
/// | with folders | one step in memory for each row of the listing; O(log n) for a large folder |
/// | at an old revision | one step for each key of the span |
public final class ListingScan {
  /// Up to this many keys of a folder are counted one by one, which is faster than a search.
  private static final int FEW = 8;

  private final ListingQuery query;
  private final PageSpace space;
  private final long revision;
  private final List<BrowsePage.Row> page = new ArrayList<>();

  /// The number of keys and folders that the listing has so far.
  private long rows;

  /// The number of folders among the rows.
  private long folders;

  /// The number of keys so far, also those inside folders.
  private long keys;

  /// The number of rows before the page, and how many of them the offset has skipped.
  private long position;

  /// The rows after the start that the offset has left out.
  private long skipped;

  /// The folder whose keys [#add] is counting.
  private Bytes openFolder = Bytes.EMPTY;

  /// The number of keys in the folder that is being counted, or 0 if none is.
  private long openKeys;

  /// @param revision the current one
  public ListingScan(ListingQuery query, PageSpace space, long revision) {
    this.query = query;
    this.space = space;
    this.revision = revision;
  }

  /// Lists the live keys.
  public BrowsePage latest(LiveView live) {
    var sorted = live.keys(query.span());
    keys = sorted.size();
    if (query.separator().isEmpty() && !query.foldersOnly()) {
      rows = keys;
      position = Math.min(keys, sorted.ceiling(query.start()) + Math.min(keys, query.offset()));
      for (int at = (int) position; at < keys && hasRoom(sorted.get(at)); at++) {
        page.add(row(live, sorted.get(at)));
      }
      return result();
    }
    for (int at = 0; at < keys; ) {
      var key = sorted.get(at);
      int length = query.folderLength(key);
      if (length >= 0) {
        var name = key.slice(0, length);
        int end = folderEnd(sorted, at, name);
        addFolder(name, end - at);
        at = end;
      } else {
        if (!query.foldersOnly() && count(key)) {
          page.add(row(live, key));
        }
        at++;
      }
    }
    return result();
  }

  private static int folderEnd(SortedKeys sorted, int first, Bytes name) {
    for (int at = first + 1; at < first + FEW; at++) {
      if (at == sorted.size() || !sorted.get(at).startsWith(name)) {
        return at;
      }
    }
    var end = name.prefixEnd();
    return end == null ? sorted.size() : sorted.ceiling(end);
  }

  private static BrowsePage.Row row(LiveView live, Bytes key) {
    var entry = Objects.requireNonNull(live.find(key));
    return new BrowsePage.Key(
        key,
        new BrowsePage.Version(
            entry.main(),
            entry.createRevision(),
            entry.version(),
            entry.lease(),
            entry.valueBytes(),
            Bytes.EMPTY));
  }

  /// Adds the next key of a scan of stored versions. [#result()] ends the scan.
  public void add(Bytes key, BrowsePage.Version version) {
    keys++;
    if (openKeys > 0 && key.startsWith(openFolder)) {
      openKeys++;
      return;
    }
    closeFolder();
    int length = query.folderLength(key);
    if (length >= 0) {
      openFolder = key.slice(0, length).detached();
      openKeys = 1;
    } else if (!query.foldersOnly() && count(key)) {
      page.add(new BrowsePage.Key(key.detached(), version));
    }
  }

  private void closeFolder() {
    if (openKeys > 0) {
      addFolder(openFolder, openKeys);
      openKeys = 0;
    }
  }

  private void addFolder(Bytes name, long size) {
    folders++;
    if (count(name)) {
      page.add(new BrowsePage.Folder(name, size));
    }
  }

  /// Counts a row, and returns whether it belongs to the page.
  private boolean count(Bytes name) {
    boolean begun = position < rows++;
    if (!begun && (name.compareTo(query.start()) < 0 || skipped++ < query.offset())) {
      position++;
      return false;
    }
    return hasRoom(name);
  }

  private boolean hasRoom(Bytes name) {
    return page.size() < query.limit() && space.take(name.length());
  }

  public BrowsePage result() {
    closeFolder();
    return new BrowsePage.Listing(revision, page, position, rows, folders, keys);
  }
}
