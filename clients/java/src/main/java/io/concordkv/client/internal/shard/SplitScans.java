package io.concordkv.client.internal.shard;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Lets a scan of a sharded keyspace continue while its shards are split.
///
/// @param latest reads the shards of the range from the cluster
/// @param await waits for a response
/// @param refused whether a shard has refused a read because it no longer has the keys
/// @param patience the longest wait for the end of a split
public record SplitScans(
    Supplier<List<ScannedShard>> latest,
    Function<CompletableFuture<RangeResponse>, RangeResponse> await,
    Predicate<Throwable> refused,
    Duration patience) {
  private static final long PAUSE_NANOS = 50_000_000;
  private static final Comparator<ByteString> BY_BYTES =
      ByteString.unsignedLexicographicalComparator();

  /// Reads the first pages.
  ///
  /// @param known the shards of the range, which may be outdated
  public KeyScan begin(List<ScannedShard> known, PrefixRange range) {
    return repeat(
        new AtomicReference<>(known),
        shard -> true,
        shards -> new KeyScan(shards.stream().map(this::lasting).toList(), await, range));
  }

  /// Halves have the history of their parent, so together they serve its later pages.
  private ScannedShard lasting(ScannedShard shard) {
    var parts = new AtomicReference<>(List.of(shard));
    return new ScannedShard(
        shard.position(),
        request ->
            request.getRevision() == 0
                ? shard.reads().apply(request)
                : CompletableFuture.completedFuture(
                    repeat(parts, part -> isWithin(part, shard), now -> page(now, request))));
  }

  private static boolean isWithin(ScannedShard part, ScannedShard whole) {
    var from = part.position().getFrom();
    var end = whole.position().getTo();
    return part.position().getKeyspace() == whole.position().getKeyspace()
        && BY_BYTES.compare(from, whole.position().getFrom()) >= 0
        && (end.isEmpty() || BY_BYTES.compare(from, end) < 0);
  }

  private RangeResponse page(List<ScannedShard> parts, RangeRequest request) {
    var sent = parts.stream().map(part -> part.reads().apply(request)).toList();
    var pages = sent.stream().map(await).toList();
    if (pages.size() == 1) {
      return pages.get(0);
    }
    var pairs =
        pages.stream()
            .flatMap(page -> page.getKvsList().stream())
            .sorted(Comparator.comparing(KeyValue::getKey, BY_BYTES))
            .toList();
    int size = (int) Math.min(pairs.size(), request.getLimit());
    return RangeResponse.newBuilder()
        .addAllKvs(pairs.subList(0, size))
        .setMore(size < pairs.size() || pages.stream().anyMatch(RangeResponse::getMore))
        .build();
  }

  /// Replaces `shards` by the latest `wanted` ones while they refuse `read`.
  private <T> T repeat(
      AtomicReference<List<ScannedShard>> shards,
      Predicate<ScannedShard> wanted,
      Function<List<ScannedShard>, T> read) {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return read.apply(Objects.requireNonNull(shards.get()));
      } catch (RuntimeException failure) {
        if (!refused.test(failure) || System.nanoTime() - startNanos > patience.toNanos()) {
          throw failure;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
        var found = latest.get().stream().filter(wanted).toList();
        if (found.isEmpty()) {
          throw failure;
        }
        shards.set(found);
      }
    }
  }
}
