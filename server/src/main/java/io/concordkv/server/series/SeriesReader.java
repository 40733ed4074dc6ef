package io.concordkv.server.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.server.memory.AssembledAnswer;
import io.concordkv.server.points.PointCodec;
import io.concordkv.server.points.SeriesKeys;
import io.concordkv.server.points.SeriesName;
import io.concordkv.server.points.SortedPoints;
import io.concordkv.server.sharded.ShardRequests;
import io.concordkv.server.wire.ByteStrings;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Reads and deletes series for one call, through the service `KV` of its keyspace. So permissions,
/// moved replicas and splits need no code here. The methods block.
final class SeriesReader {
  private static final int PAGE_NAMES = 256;
  private static final int PAGE_CHUNKS = 64;

  private final ShardRequests requests;
  private final Supplier<ShardRouter> router;
  private final AssembledAnswer.Part nameMemory;
  private final AssembledAnswer.Part valueMemory;
  private final AssembledAnswer.Part pointMemory;
  private final PointCodec codec = new PointCodec();

  /// The revision of the first read in each shard. Later reads need no leader if they reach it.
  private final Map<Long, Long> confirmed = new HashMap<>();

  interface NameVisitor {
    /// Returns false to end the visit.
    boolean visit(Bytes key, SeriesName name) throws StatusException;
  }

  SeriesReader(ShardRequests requests, Supplier<ShardRouter> router, AssembledAnswer memory) {
    this.requests = requests;
    this.router = router;
    nameMemory = memory.part();
    valueMemory = memory.part();
    pointMemory = memory.part();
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

  /// Passes the points from `fromMillis` to `lastMillis` to `receiver`, until that returns false.
  /// Each read has all tails and the next chunks at one revision, so packing hides no point.
  void points(SeriesKeys series, long fromMillis, long lastMillis, Predicate<SortedPoints> receiver)
      throws StatusException {
    for (long done = fromMillis - 1; done < lastMillis; ) {
      var page =
          read(
              series,
              List.of(
                  range(series.tails(), TailWriter.MAX_TAILS),
                  range(new Span(series.chunk(done + 1), series.chunk(lastMillis)), PAGE_CHUNKS),
                  range(series.chunksFrom(lastMillis), 1)));
      if (page.getFirst().getMore()) {
        throw SeriesKeys.foreign(series.tails().key());
      }
      boolean more = page.get(1).getMore();
      var tails = pairs(page.getFirst());
      var chunks = new ArrayList<>(pairs(page.get(1)));
      if (!more) {
        chunks.addAll(pairs(page.getLast()));
      }
      pointMemory.resize(
          PointCodec.WORKING_BYTES
              + PointCodec.mergeBytes(tails)
              + page.stream().mapToLong(RangeResponse::getSerializedSize).sum());
      var newer = codec.merge(tails).upTo(lastMillis);
      for (var chunk : chunks) {
        long bound = Math.min(SeriesKeys.bound(chunk.key()), lastMillis);
        if (!receiver.test(
            codec.decode(chunk).after(done).upTo(bound).with(newer.after(done).upTo(bound)))) {
          return;
        }
        done = bound;
      }
      if (!more) {
        boolean _ = receiver.test(newer.after(done));
        return;
      }
    }
  }

  private List<RangeResponse> read(SeriesKeys series, List<RangeRequest.Builder> ranges)
      throws StatusException {
    long shard = shard(series);
    var known = confirmed.get(shard);
    var answer = read(ranges, known != null);
    if (shard != shard(series)) {
      // After a split, the revisions are those of another shard.
      answer = read(ranges, false);
    } else if (known == null) {
      confirmed.put(shard, answer.getHeader().getRevision());
    } else if (answer.getHeader().getRevision() < known) {
      answer = read(ranges, false);
    }
    return answer.getResponsesList().stream().map(ResponseOp::getResponseRange).toList();
  }

  private long shard(SeriesKeys series) {
    return router.get().shard(series.tails().key()).id();
  }

  private TxnResponse read(List<RangeRequest.Builder> ranges, boolean serializable)
      throws StatusException {
    var request = TxnRequest.newBuilder();
    ranges.forEach(
        each -> request.addSuccessBuilder().setRequestRange(each.setSerializable(serializable)));
    return requests.callKeyspace(KVGrpc.getTxnMethod(), request.build(), valueMemory);
  }

  /// Deletes the series of a name in one step. Returns false if it is gone already.
  boolean delete(Bytes name) throws StatusException {
    var series = SeriesKeys.of(name);
    var request = TxnRequest.newBuilder();
    for (var span : List.of(Span.of(name), series.tails(), series.chunks())) {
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

  private static RangeRequest.Builder range(Span span, int limit) {
    return RangeRequest.newBuilder()
        .setKey(ByteStrings.of(span.key()))
        .setRangeEnd(ByteStrings.of(span.end()))
        .setLimit(limit);
  }

  private static List<KeyValue> pairs(RangeResponse page) {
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
