package io.concordkv.cli.usage;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.FolderUsage;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;
import io.concordkv.proto.v1.UsageCursor;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reads all pages of `Inspection/ScanUsage`, and adds up the parts of each folder.
///
/// The shard with the least cursor goes first. So only the folders of one page of each shard are
/// incomplete at a time, however many folders exist.
final class UsageScan {
  static final Comparator<ByteString> BY_BYTES = ByteString.unsignedLexicographicalComparator();

  /// The source of the pages.
  interface Pages {
    ScanUsageResponse read(ScanUsageRequest request) throws InterruptedException;
  }

  /// @param revision 0 for several shards, which have revisions of their own
  /// @param compacted whether a compaction has removed history during the scan
  record Summary(FolderUsage total, long revision, boolean compacted) {}

  private final TreeMap<ByteString, FolderUsage> incomplete = new TreeMap<>(BY_BYTES);
  private final PriorityQueue<UsageCursor> cursors =
      new PriorityQueue<>(Comparator.comparing(UsageCursor::getKey, BY_BYTES));

  /// @param complete gets each folder once
  Summary run(Pages pages, ScanUsageRequest request, Consumer<FolderUsage> complete)
      throws InterruptedException {
    var page = pages.read(request);
    boolean sharded = page.getNextList().stream().anyMatch(cursor -> cursor.getKey().isEmpty());
    var total = FolderUsage.newBuilder().setName(request.getPrefix()).build();
    boolean compacted = false;
    while (true) {
      total = sum(total, page.getTotal());
      compacted |= page.getCompacted();
      page.getFoldersList().forEach(part -> incomplete.merge(part.getName(), part, UsageScan::sum));
      cursors.addAll(page.getNextList());
      var next = cursors.poll();
      release(next, complete);
      if (next == null) {
        return new Summary(total, sharded ? 0 : page.getRevision(), compacted);
      }
      page = pages.read(request.toBuilder().setCursor(next).build());
    }
  }

  private void release(@Nullable UsageCursor least, Consumer<FolderUsage> complete) {
    var passed = least == null ? incomplete : incomplete.headMap(least.getKey());
    for (var folders = passed.values().iterator(); folders.hasNext(); ) {
      var folder = folders.next();
      if (least == null || !least.getKey().startsWith(folder.getName())) {
        complete.accept(folder);
        folders.remove();
      }
    }
  }

  private static FolderUsage sum(FolderUsage one, FolderUsage other) {
    return one.toBuilder()
        .setKeys(one.getKeys() + other.getKeys())
        .setLiveBytes(one.getLiveBytes() + other.getLiveBytes())
        .setHistoryVersions(one.getHistoryVersions() + other.getHistoryVersions())
        .setHistoryBytes(one.getHistoryBytes() + other.getHistoryBytes())
        .build();
  }
}
