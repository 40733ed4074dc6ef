package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SortedPoints;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Reads tails and chunks, in a keyspace without partitions.
final class ChunkReader implements PointReader {
  private static final int PAGE_CHUNKS = 64;

  private static final int RANGES_PER_SERIES = 3;

  /// The series that fit into the default of `--max-txn-ops`.
  private static final int PREFETCH_SERIES = 128 / RANGES_PER_SERIES;

  /// Limit of the average size of prefetched series. Larger ones are worth a call of their own.
  private static final long PREFETCH_BYTES = 32 << 10;

  private final ShardRequests requests;
  private final ShardRouter router;

  private final AssembledAnswer.Part valueMemory;
  private final AssembledAnswer.Part pointMemory;
  private final PointCodec codec = new PointCodec();

  private final AssembledAnswer memory;
  private final Map<SeriesKeys, List<RangeResponse>> prefetched = new HashMap<>();
  private final List<AssembledAnswer.Part> prefetchMemory = new ArrayList<>();

  ChunkReader(ShardRequests requests, ShardRouter router, AssembledAnswer memory) {
    this.requests = requests;
    this.router = router;
    this.memory = memory;

    valueMemory = memory.part();
    pointMemory = memory.part();
  }

  /// Each read has all tails and the next chunks at one revision, so packing hides no point.
  @Override
  public void points(Bytes name, long fromMillis, long lastMillis, Predicate<SortedPoints> receiver)
      throws StatusException {
    var series = SeriesKeys.of(name);
    for (long done = fromMillis - 1; done < lastMillis; ) {
      var page = prefetched.remove(series);
      if (page == null) {
        page = read(List.of(series), done + 1, lastMillis, valueMemory);
      }
      if (page.getFirst().getMore()) {
        throw SeriesKeys.foreign(series.tails().key());
      }
      boolean more = page.get(1).getMore();
      var tails = SeriesReader.pairs(page.getFirst());
      var chunks = new ArrayList<>(SeriesReader.pairs(page.get(1)));
      if (!more) {
        chunks.addAll(SeriesReader.pairs(page.getLast()));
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

  /// Reads many small series with few calls.
  @Override
  public void prefetch(List<Bytes> all, long fromMillis, long lastMillis) throws StatusException {
    prefetched.clear();
    prefetchMemory.forEach(AssembledAnswer.Part::release);
    prefetchMemory.clear();
    var batches =
        all.stream()
            .map(SeriesKeys::of)
            .collect(Collectors.groupingBy(series -> router.shard(series.tails().key()).id()))
            .values()
            .stream()
            .flatMap(ofShard -> ofShard.stream().gather(Gatherers.windowFixed(PREFETCH_SERIES)))
            .filter(batch -> batch.size() > 1)
            .toList();
    try {
      for (var batch : batches) {
        prefetchMemory.add(memory.part(PREFETCH_BYTES * batch.size()));
        var pages = read(batch, fromMillis, lastMillis, prefetchMemory.getLast());
        for (int i = 0; i < batch.size(); i++) {
          prefetched.put(
              batch.get(i), pages.subList(i * RANGES_PER_SERIES, (i + 1) * RANGES_PER_SERIES));
        }
      }
    } catch (StatusException e) {
      // Single reads remain for large series, a lower limit of operations, and a shard that has
      // split.
      if (memory.lacks() || e.getStatus().getCode() == Status.Code.UNAVAILABLE) {
        throw e;
      }
    }
  }

  /// Returns for each series its tails, the chunks before that of `lastMillis`, and that chunk.
  private List<RangeResponse> read(
      List<SeriesKeys> all, long fromMillis, long lastMillis, AssembledAnswer.Part part)
      throws StatusException {
    var request = TxnRequest.newBuilder();
    for (var series : all) {
      Stream.of(
              SeriesReader.range(series.tails(), TailWriter.MAX_TAILS),
              SeriesReader.range(
                  new Span(series.chunk(fromMillis), series.chunk(lastMillis)), PAGE_CHUNKS),
              SeriesReader.range(series.chunksFrom(lastMillis), 1))
          .forEach(each -> request.addSuccessBuilder().setRequestRange(each));
    }
    return requests
        .callKeyspace(KVGrpc.getTxnMethod(), request.build(), part)
        .getResponsesList()
        .stream()
        .map(ResponseOp::getResponseRange)
        .toList();
  }

  @Override
  public List<Span> dependents(Bytes name) {
    var series = SeriesKeys.of(name);
    return List.of(series.tails(), series.chunks());
  }
}
