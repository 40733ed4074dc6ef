package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Adds up the versions of one page of a [UsageQuery]. They arrive in the order of their keys.
public final class UsageSums {
  /// Overhead of a folder, in addition to its name.
  private static final int FOLDER_BYTES = 128;

  private final UsageQuery query;
  private final long mostBytes;

  /// The total, then all folders in ascending order.
  private final List<Sum> all = new ArrayList<>();

  /// The total, then the folders of the latest key by depth.
  private final List<Sum> open = new ArrayList<>();

  /// The memory that the sums of the folders need.
  private long usedBytes;

  private static final class Sum {
    final Bytes name;
    final int depth;
    long keys;
    long liveBytes;
    long historyVersions;
    long historyBytes;

    Sum(Bytes name, int depth) {
      this.name = name;
      this.depth = depth;
    }

    BrowsePage.FolderSize size() {
      return new BrowsePage.FolderSize(name, depth, keys, liveBytes, historyVersions, historyBytes);
    }
  }

  /// @param mostBytes limit of the memory of the page
  public UsageSums(UsageQuery query, long mostBytes) {
    this.query = query;
    this.mostBytes = mostBytes;
    open(query.prefix());
  }

  private void open(Bytes name) {
    var sum = new Sum(name, open.size());
    open.add(sum);
    all.add(sum);
    usedBytes += FOLDER_BYTES + name.length();
  }

  /// Counts a version of `key` in the total and in each of its folders.
  public void add(Bytes key, long bytes, boolean live) {
    while (!key.startsWith(open.getLast().name)) {
      open.removeLast();
    }
    while (open.size() <= query.depth()) {
      int length = query.folderLength(key, open.getLast().name.length());
      if (length < 0) {
        break;
      }
      open(key.slice(0, length).detached());
    }
    for (var sum : open) {
      if (live) {
        sum.keys++;
        sum.liveBytes += bytes;
      } else {
        sum.historyVersions++;
        sum.historyBytes += bytes;
      }
    }
  }

  /// Whether the page must end. The other half of the memory is for the folders of the last key.
  public boolean isFull() {
    return usedBytes >= Math.min(mostBytes, query.answerBytes()) / 2;
  }

  /// Throws [io.concordkv.base.ConcordException] if long keys make the page exceed its memory.
  public BrowsePage result(
      long revision, long compactRevision, UsageQuery.@Nullable Position next) {
    var _ =
        new PageSpace(mostBytes).take((int) usedBytes + (next == null ? 0 : next.key().length()));
    var sizes = all.stream().map(Sum::size).toList();
    return new BrowsePage.Usage(
        revision, sizes.getFirst(), sizes.subList(1, sizes.size()), next, compactRevision);
  }
}
