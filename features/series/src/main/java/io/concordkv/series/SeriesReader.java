package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.series.points.SeriesName;
import io.grpc.StatusException;
import java.util.List;
import java.util.stream.Stream;

/// Reads and deletes series for one call, through the service `KV` of its keyspace. So permissions,
/// moved replicas and splits need no code here. The methods block.
final class SeriesReader {
  private static final int PAGE_NAMES = 256;

  private final ShardRequests requests;
  private final PointReader points;
  private final AssembledAnswer.Part nameMemory;
  private final AssembledAnswer.Part valueMemory;

  interface NameVisitor {
    /// Returns false to end the visit.
    boolean visit(Bytes key, SeriesName name) throws StatusException;
  }

  SeriesReader(
      ShardRequests requests, ShardRouter router, AssembledAnswer memory, boolean partitioned) {
    this.requests = requests;

    nameMemory = memory.part();
    valueMemory = memory.part();
    points =
        partitioned
            ? new PartitionReader(
                (request, part) -> requests.callKeyspace(KVGrpc.getTxnMethod(), request, part),
                memory)
            : new ChunkReader(requests, router, memory);
  }

  /// Visits the names in `span` from the key `from` on.
  void names(Span span, Bytes from, NameVisitor visitor) throws StatusException {
    var rest = from.compareTo(span.key()) > 0 ? new Span(from, span.end()) : span;
    while (!rest.isEmpty()) {
      var page =
          requests.callKeyspace(
              KVGrpc.getRangeMethod(), range(rest, PAGE_NAMES).build(), nameMemory);
      for (var pair : pairs(page)) {
        if (!visitor.visit(pair.key(), SeriesName.decode(pair.key(), pair.value()))) {
          return;
        }
        rest = new Span(pair.key().successor(), span.end());
      }
      if (!page.getMore()) {
        return;
      }
    }
  }

  PointReader points() {
    return points;
  }

  /// Deletes the series of a name in one step. Returns false if it is gone already.
  boolean delete(Bytes name) throws StatusException {

    var request = TxnRequest.newBuilder();
    for (var span :
        Stream.concat(Stream.of(Span.of(name)), points.dependents(name).stream()).toList()) {
      request
          .addSuccessBuilder()
          .getRequestDeleteRangeBuilder()
          .setKey(ByteStrings.of(span.key()))
          .setRangeEnd(ByteStrings.of(span.end()));
    }
    return requests
            .callKeyspace(KVGrpc.getTxnMethod(), request.build(), valueMemory)
            .getResponses(0)
            .getResponseDeleteRange()
            .getDeleted()
        > 0;
  }

  static RangeRequest.Builder range(Span span, int limit) {
    return RangeRequest.newBuilder()
        .setKey(ByteStrings.of(span.key()))
        .setRangeEnd(ByteStrings.of(span.end()))
        .setLimit(limit);
  }

  static List<KeyValue> pairs(RangeResponse page) {
    return page.getKvsList().stream()
        .map(each ->
            new KeyValue(
                Bytes.wrap(each.getKey().toByteArray()),
                each.getCreateRevision(),
                each.getModRevision(),
                each.getVersion(),
                0,
                Bytes.wrap(each.getValue().toByteArray())))
        .toList();
  }
}
