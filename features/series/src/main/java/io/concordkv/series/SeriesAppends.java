package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.sharded.ShardRequests;
import io.concordkv.edge.sharded.SplitRetries;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.AppendSeriesResponse;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.series.points.DroppedData;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Checks an append, and brings its series to their shards. The methods block.
final class SeriesAppends {
  private static final int MAX_SERIES = 10_000;
  private static final int SERIES_BYTES = 1536;
  private static final int LABEL_BYTES = 96;

  private SeriesAppends() {}

  /// Returns the memory that an append needs beside its request. Fails beyond the limits.
  static long memoryBytes(AppendSeriesRequest request) {
    long points = request.getSeriesList().stream().mapToLong(SeriesPoints::getTimesCount).sum();
    long labels = request.getSeriesList().stream().mapToLong(SeriesPoints::getLabelsCount).sum();
    if (request.getSeriesCount() > MAX_SERIES || points > SeriesWriter.MAX_POINTS) {
      throw SeriesName.invalid(
          "an append may have at most 10,000 series and 100,000 points in total: split it");
    }
    return points * SortedPoints.MERGE_BYTES
        + labels * LABEL_BYTES
        + (long) request.getSeriesCount() * SERIES_BYTES
        + 2L * request.getSerializedSize();
  }

  /// The earliest time in a request.
  static long firstMillis(AppendSeriesRequest request) {
    long first = Long.MAX_VALUE;
    for (var series : request.getSeriesList()) {
      for (int i = 0; i < series.getTimesCount(); i++) {
        first = Math.min(first, series.getTimes(i));
      }
    }
    return first;
  }

  /// Appends to a replica on this member.
  static AppendSeriesResponse write(
      AppendSeriesRequest request,
      long oldestMillis,
      SeriesWriter writer,
      BooleanSupplier ended,
      DroppedData dropped,
      String keyspace) {
    var merged = LinkedHashMap.<SeriesName, SortedPoints>newLinkedHashMap(request.getSeriesCount());
    var repeated = new HashMap<SeriesName, List<SortedPoints>>();
    long expired = 0;
    var expiredName = "";
    long expiredMillis = 0;
    for (var series : request.getSeriesList()) {
      var name = SeriesName.of(series);
      var all = SortedPoints.of(series);
      var kept = all.after(oldestMillis - 1);
      if (kept.size() < all.size()) {
        expired += all.size() - kept.size();
        expiredName = name.name();
        expiredMillis = all.time(0);
      }
      if (kept.size() > 0 && merged.putIfAbsent(name, kept) != null) {
        repeated.computeIfAbsent(name, _ -> new ArrayList<>()).add(kept);
      }
    }
    repeated.forEach(
        (name, points) -> merged.merge(name, SortedPoints.merge(points), SortedPoints::with));
    writer.append(merged, ended);
    dropped.expired(keyspace, expired, expiredName, expiredMillis);
    return AppendSeriesResponse.newBuilder().setExpired(expired).build();
  }

  /// Returns `response`, or fails if it counts points that the caller expects to be stored.
  static AppendSeriesResponse requireStored(
      AppendSeriesRequest request, AppendSeriesResponse response) {
    if (response.getExpired() > 0 && !request.getSkipExpired()) {
      throw SeriesName.invalid(
          "points that are older than the retention were not stored: %d. The others of this request were. Send times in milliseconds, use `concord series alter --retention`, or set skip_expired"
              .formatted(response.getExpired()));
    }
    return response;
  }

  /// Fails unless all series belong to a shard. A client can select any shard with a header.
  static void checkShard(AppendSeriesRequest request, ShardRouter router, int partitions, long id) {
    if (router.all().stream().noneMatch(each -> each.id() == id)) {
      throw new ConcordException(ErrorCode.SHARD_IS_SPLIT);
    }
    if (router.all().size() > 1
        && request.getSeriesList().stream()
            .anyMatch(each -> shard(router, partitions, each) != id)) {
      throw new ConcordException(ErrorCode.KEY_OF_OTHER_SHARD);
    }
  }

  private static long shard(ShardRouter router, int partitions, SeriesPoints series) {
    var keys = SeriesName.of(series).keys();
    return router
        .shard(
            partitions == 0
                ? keys.tails().key()
                : SeriesPartition.of(keys, SeriesPartition.all(partitions)).counter())
        .id();
  }

  /// Appends to all shards at the same time. A wrong series fails the call before the first write.
  static AppendSeriesResponse divide(
      AppendSeriesRequest request,
      Supplier<ShardRouter> routers,
      int partitions,
      ShardRequests requests)
      throws StatusException {
    request.getSeriesList().forEach(SortedPoints::check);
    var retries = new SplitRetries(requests);
    var rest = new ArrayList<>(request.getSeriesList());
    long expired = 0;
    while (true) {
      var router = routers.get();
      var parts =
          rest.stream().collect(Collectors.groupingBy(series -> shard(router, partitions, series)));
      rest.clear();
      var sent = new HashMap<Long, CompletableFuture<AppendSeriesResponse>>();
      parts.forEach((shard, series) -> sent.put(shard, send(requests, shard, series)));
      for (var part : sent.entrySet()) {
        try {
          expired += part.getValue().join().getExpired();
        } catch (CompletionException e) {
          retries.await(Status.fromThrowable(e));
          rest.addAll(parts.get(part.getKey()));
        }
      }
      if (rest.isEmpty()) {
        return AppendSeriesResponse.newBuilder().setExpired(expired).build();
      }
    }
  }

  private static CompletableFuture<AppendSeriesResponse> send(
      ShardRequests requests, long shard, List<SeriesPoints> series) {
    var answer = new CompletableFuture<AppendSeriesResponse>();
    requests.pass(
        shard,
        SeriesGrpc.getAppendMethod(),
        AppendSeriesRequest.newBuilder().addAllSeries(series).build(),
        answer::complete,
        status -> answer.completeExceptionally(status.asException()));
    return answer;
  }
}
