package io.concordkv.mvcc.browse;

import io.concordkv.base.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of a [BrowseQuery].
public sealed interface BrowsePage {
  /// The revision of the keyspace at the time of the read.
  long revision();

  /// The result of a [ListingQuery]. The totals cover the whole span.
  ///
  /// @param position the number of rows before the page
  record Listing(
      long revision, List<Row> rows, long position, long totalRows, long folders, long keys)
      implements BrowsePage {}

  /// The result of a [VersionsQuery].
  ///
  /// @param more whether older versions are readable
  /// @param compactRevision -1 if never compacted
  record Versions(long revision, List<Version> versions, boolean more, long compactRevision)
      implements BrowsePage {}

  /// The result of a [UsageQuery].
  ///
  /// @param next the start of the next page; null after the last one
  /// @param compactRevision -1 if never compacted
  record Usage(
      long revision,
      FolderSize total,
      List<FolderSize> folders,
      UsageQuery.@Nullable Position next,
      long compactRevision)
      implements BrowsePage {}

  /// The bytes of the keys and values in a folder and its subfolders.
  ///
  /// @param historyVersions the readable versions that are overwritten, and the deletions
  record FolderSize(
      Bytes name, int depth, long keys, long liveBytes, long historyVersions, long historyBytes) {}

  /// A folder or a key of a listing.
  sealed interface Row {
    Bytes name();
  }

  /// @param keys the number of keys in the folder and all its subfolders
  record Folder(Bytes name, long keys) implements Row {}

  record Key(Bytes name, Version version) implements Row {}

  /// A put, or a deletion, which has only `modRevision`.
  ///
  /// @param value empty unless the query asks for values
  record Version(
      long modRevision,
      long createRevision,
      long version,
      long lease,
      int valueBytes,
      Bytes value) {
    public boolean deleted() {
      return version == 0;
    }
  }
}
