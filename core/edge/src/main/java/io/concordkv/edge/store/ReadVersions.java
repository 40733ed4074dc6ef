package io.concordkv.edge.store;

import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.ReadVersion;

/// Checks whether the result of an earlier read is still true.
///
/// This needs no history. A key must have the same `mod` revision. A range must have the same
/// number of keys, and none that is newer than the read. A deletion lowers the number, and a new
/// key that would hide it is newer. A key that did not exist, and was created and deleted again
/// since the read, counts as unchanged. A commit checks again under locks.
final class ReadVersions {
  private ReadVersions() {}

  /// The part of a version in one shard. The read found nothing in a shard that it does not name,
  /// so the result is a version that is never true.
  static ReadVersion in(ReadVersion version, long shard) {
    if (version.getShardsCount() == 0 || version.getRange().getRangeEnd().isEmpty()) {
      return version;
    }
    var part = version.toBuilder().clearShards().setRevision(0).setCount(-1);
    version.getShardsList().stream()
        .filter(each -> each.getShard() == shard)
        .forEach(each -> part.setRevision(each.getRevision()).setCount(each.getCount()));
    return part.build();
  }

  /// The request whose response shows whether the version is still true.
  static RangeRequest check(ReadVersion version) {
    var range = version.getRange();
    var request = RangeRequest.newBuilder().setKey(range.getKey()).setKeysOnly(true);
    return range.getRangeEnd().isEmpty()
        ? request.build()
        : request
            .setRangeEnd(range.getRangeEnd())
            .setMinModRevision(version.getRevision() + 1)
            .setLimit(1)
            .build();
  }

  /// The request whose response shows whether a range still has the same keys. Their values may
  /// have changed.
  static RangeRequest checkKeys(ReadVersion version) {
    return check(version).toBuilder()
        .clearMinModRevision()
        .setMinCreateRevision(version.getRevision() + 1)
        .build();
  }

  /// Whether `answer` to [#check] or [#checkKeys] says that nothing has changed.
  static boolean isUnchanged(ReadVersion version, RangeResponse answer) {
    return version.getRange().getRangeEnd().isEmpty()
        ? version.getRevision()
            == (answer.getKvsCount() == 0 ? 0 : answer.getKvs(0).getModRevision())
        : answer.getKvsCount() == 0 && answer.getCount() == version.getCount();
  }
}
