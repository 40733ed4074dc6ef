package io.concordkv.edge.wire;

import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.UsageQuery;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.FolderUsage;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;

/// Converts the messages of `ScanUsage` to records of the node, and back.
public final class UsageMessages {
  /// A page occupies a worker for a few milliseconds.
  private static final int PAGE_VERSIONS = 5000;

  private UsageMessages() {}

  /// Throws [ConcordException] for an invalid request.
  public static UsageQuery query(ScanUsageRequest request) {
    var cursor = request.getCursor();
    if (request.getDepth() < 0 || request.getDepth() > UsageQuery.MAX_DEPTH) {
      throw BrowseMessages.invalid("the depth is at most " + UsageQuery.MAX_DEPTH);
    }
    // The permission is checked for the prefix.
    if (!cursor.getKey().isEmpty() && !cursor.getKey().startsWith(request.getPrefix())) {
      throw BrowseMessages.invalid("the cursor belongs to a scan of another prefix");
    }
    return new UsageQuery(
        ByteStrings.of(request.getPrefix()),
        cursor.getRevision(),
        BrowseMessages.separator(request.getSeparator()),
        request.getDepth(),
        new UsageQuery.Position(
            ByteStrings.of(cursor.getKey()), Math.max(0, cursor.getCountedRevision())),
        PAGE_VERSIONS);
  }

  public static ScanUsageResponse answer(
      ResponseHeader header, ScanUsageRequest request, BrowsePage.Usage page) {
    var cursor = request.getCursor();
    boolean first = cursor.getRevision() <= 0;
    long revision = first ? page.revision() : cursor.getRevision();
    var answer =
        ScanUsageResponse.newBuilder()
            .setHeader(header)
            .setTotal(folder(page.total()))
            .addAllFolders(page.folders().stream().map(UsageMessages::folder).toList())
            .setRevision(revision)
            .setCompacted(!first && page.compactRevision() > cursor.getCompactRevision());
    var next = page.next();
    if (next != null) {
      answer.addNext(
          cursor.toBuilder()
              .setKey(ByteStrings.of(next.key()))
              .setCountedRevision(next.countedRevision())
              .setRevision(revision)
              .setCompactRevision(page.compactRevision()));
    }
    return answer.build();
  }

  private static FolderUsage folder(BrowsePage.FolderSize size) {
    return FolderUsage.newBuilder()
        .setName(ByteStrings.of(size.name()))
        .setDepth(size.depth())
        .setKeys(size.keys())
        .setLiveBytes(size.liveBytes())
        .setHistoryVersions(size.historyVersions())
        .setHistoryBytes(size.historyBytes())
        .build();
  }
}
