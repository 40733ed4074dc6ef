package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.browse.ListingQuery;
import io.concordkv.mvcc.browse.VersionsQuery;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyHistoryResponse;
import io.concordkv.proto.v1.KeyRow;
import io.concordkv.proto.v1.KeyVersion;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;

/// Converts the messages of `ListKeys` and `KeyHistory` to records of the node, and back.
public final class BrowseMessages {
  /// Each byte of each key may be compared with the whole separator.
  private static final int MAX_SEPARATOR_BYTES = 16;

  private static final Bytes ENDLESS = Bytes.wrap(new byte[1]);

  private BrowseMessages() {}

  /// Throws [ConcordException] for an invalid request.
  public static ListingQuery query(ListKeysRequest request) {
    return new ListingQuery(
        span(request),
        request.getRevision(),
        request.getPrefix().size(),
        separator(request.getSeparator()),
        ByteStrings.of(request.getStart()),
        request.getOffset() < 0 ? Long.MAX_VALUE : request.getOffset(),
        limit(request.getLimit()),
        request.getFoldersOnly());
  }

  /// The reason reaches the client only after the message of its code.
  static ConcordException invalid(String reason) {
    var code = ErrorCode.BAD_SETTING;
    return new ConcordException(code, code.message() + ": " + reason);
  }

  static Bytes separator(ByteString separator) {
    if (separator.size() > MAX_SEPARATOR_BYTES) {
      throw invalid("a separator has at most %d bytes".formatted(MAX_SEPARATOR_BYTES));
    }
    return ByteStrings.of(separator);
  }

  /// The keys that have the prefix and are within the bounds.
  public static Span span(ListKeysRequest request) {
    var all = Span.prefix(ByteStrings.of(request.getPrefix()));
    var from = ByteStrings.of(request.getKey());
    var to = ByteStrings.of(request.getRangeEnd());
    var upper = all.upper();
    boolean bounded = !to.isEmpty() && !to.equals(ENDLESS);
    return new Span(
        from.compareTo(all.key()) > 0 ? from : all.key(),
        bounded && (upper == null || to.compareTo(upper) < 0) ? to : all.end());
  }

  /// Throws [ConcordException] for an invalid request.
  public static VersionsQuery query(KeyHistoryRequest request) {
    if (request.getKey().isEmpty()) {
      throw new ConcordException(ErrorCode.KEY_EMPTY);
    }
    return new VersionsQuery(
        ByteStrings.of(request.getKey()),
        request.getRevision(),
        limit(request.getLimit()),
        !request.getKeysOnly());
  }

  private static int limit(int asked) {
    return asked <= 0 ? BrowseQuery.MAX_ROWS : Math.min(asked, BrowseQuery.MAX_ROWS);
  }

  public static ListKeysResponse answer(ResponseHeader header, BrowsePage.Listing page) {
    var answer =
        ListKeysResponse.newBuilder()
            .setHeader(header)
            .setPosition(page.position())
            .setRowCount(page.totalRows())
            .setFolderCount(page.folders())
            .setKeyCount(page.keys());
    for (var row : page.rows()) {
      var named = KeyRow.newBuilder().setName(ByteStrings.of(row.name()));
      answer.addRows(
          switch (row) {
            case BrowsePage.Folder folder -> named.setKeyCount(folder.keys());
            case BrowsePage.Key key -> named.setVersion(version(key.version()));
          });
    }
    return answer.build();
  }

  public static KeyHistoryResponse answer(ResponseHeader header, BrowsePage.Versions page) {
    return KeyHistoryResponse.newBuilder()
        .setHeader(header)
        .addAllVersions(page.versions().stream().map(BrowseMessages::version).toList())
        .setMore(page.more())
        .setCompactRevision(Math.max(0, page.compactRevision()))
        .build();
  }

  private static KeyVersion version(BrowsePage.Version version) {
    return KeyVersion.newBuilder()
        .setModRevision(version.modRevision())
        .setCreateRevision(version.createRevision())
        .setVersion(version.version())
        .setLease(version.lease())
        .setValueSize(version.valueBytes())
        .setValue(ByteStrings.of(version.value()))
        .setDeleted(version.deleted())
        .build();
  }
}
