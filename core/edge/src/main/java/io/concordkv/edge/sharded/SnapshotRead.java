package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.RequestChecks;
import io.concordkv.node.api.Caller;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.node.cut.CutPosition;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.SnapshotReadResponse;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Serves one call of `Store/Snapshot`: it reads each shard at its revision in a cursor. Without a
/// cursor, it first takes a consistent cut. Internal.
///
/// @param router returns the keyspace's current shards
/// @param timeout the time limit for the cut
public record SnapshotRead(
    ShardRequests requests,
    Supplier<ShardRouter> router,
    ConsistentCuts cuts,
    Duration timeout,
    AssembledAnswer memory) {
  private static final Comparator<ByteString> BY_BYTES =
      ByteString.unsignedLexicographicalComparator();

  private static final Status WITH_REVISION =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: a snapshot read selects its own revisions: omit `revision` and `serializable`");

  private static final Status OTHER_KEYSPACE = ErrorStatuses.of(ErrorCode.FOREIGN_SNAPSHOT);

  /// Blocks, so use it on a virtual thread.
  public SnapshotReadResponse run(SnapshotReadRequest request) throws StatusException {
    var range = request.getRange();
    RequestChecks.check(range);
    if (range.getRevision() != 0 || range.getSerializable()) {
      throw WITH_REVISION.asException();
    }
    if (shards(range).size() > 1) {
      ShardedRules.check(range);
    }
    var cursor =
        request.getCursorCount() > 0
            ? request.getCursorList()
            : requests.acrossSplits(() -> take(range));
    var result = requests.acrossSplits(() -> read(range, cursor));
    memory.trim();
    return SnapshotReadResponse.newBuilder().setRange(result).addAllCursor(cursor).build();
  }

  private List<ShardDescriptor> shards(RangeRequest range) {
    var now = router.get();
    var found = now.shards(KvRequests.span(range.getKey(), range.getRangeEnd()));
    return found.isEmpty() ? now.all().subList(0, 1) : found;
  }

  private List<WatchPosition> take(RangeRequest range) throws StatusException {
    var shards = shards(range);
    var first = shards.getFirst();
    // This read checks the permission and the rate limit before any writer waits.
    var count =
        RangeRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setCountOnly(true)
            .setSerializable(shards.size() > 1)
            .build();
    long revision;
    try (var read = new ShardRead(requests, first.id())) {
      read.send(count, memory.part());
      revision = read.receive().getHeader().getRevision();
    } catch (StatusException e) {
      if (!ShardOutages.namesShard(e.getStatus())) {
        throw e;
      }
      var code = ErrorCode.SNAPSHOT_UNAVAILABLE;
      var text = code.message() + ": " + e.getStatus().getDescription();
      throw ErrorStatuses.of(code).withDescription(text).asException();
    }
    var cut =
        shards.size() == 1
            ? List.of(new CutPosition(first.from(), first.to(), revision))
            : new NodeAnswers(Caller.CLUSTER, requests::ended, Runnable::run)
                .<List<CutPosition>>await(reply -> cuts.take(first.keyspace(), timeout, reply));
    return cut.stream()
        .map(each ->
            WatchPosition.newBuilder()
                .setKeyspace(first.cursorId())
                .setFrom(ByteStrings.of(each.from()))
                .setTo(ByteStrings.of(each.to()))
                .setRevision(each.revision())
                .build())
        .toList();
  }

  private RangeResponse read(RangeRequest range, List<WatchPosition> cursor)
      throws StatusException {
    var shards = shards(range);
    var positions = new TreeMap<ByteString, WatchPosition>(BY_BYTES);
    for (var position : cursor) {
      if (position.getKeyspace() != shards.getFirst().cursorId() || position.getRevision() <= 0) {
        throw OTHER_KEYSPACE.asException();
      }
      positions.put(position.getFrom(), position);
    }
    var revisions = new LinkedHashMap<Long, Long>();
    for (var shard : shards) {
      revisions.put(shard.id(), revision(shard, positions));
    }
    memory.clear();
    var result = MergedRange.readAt(requests, revisions, range, memory);
    return shards.size() > 1
        ? result
        : result.toBuilder()
            .setHeader(ResponseHeader.newBuilder().setRevision(revisions.firstEntry().getValue()))
            .build();
  }

  /// The position of an ancestor is valid, too: the halves of a split shard have its history.
  private static long revision(ShardDescriptor shard, TreeMap<ByteString, WatchPosition> positions)
      throws StatusException {
    var from = ByteStrings.of(shard.from());
    var to = ByteStrings.of(shard.to());
    var floor = positions.floorEntry(from);
    if (floor != null) {
      var end = floor.getValue().getTo();
      if (end.isEmpty() || (!to.isEmpty() && BY_BYTES.compare(to, end) <= 0)) {
        return floor.getValue().getRevision();
      }
    }
    var next = positions.ceilingKey(from);
    // This member has yet to learn of the split.
    boolean hasHalf = next != null && (to.isEmpty() || BY_BYTES.compare(next, to) < 0);
    throw (hasHalf ? ErrorStatuses.of(ErrorCode.SHARD_IS_SPLIT) : OTHER_KEYSPACE).asException();
  }
}
