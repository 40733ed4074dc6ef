package io.concordkv.client.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.client.Seeds;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.client.internal.shard.SplitScans;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A scan returns each pair of its revision once and in order, with any page size and during
/// splits.
final class KeyScanProperty {
  private static final PrefixRange ALL = PrefixRange.of("");
  private static final long REVISION = 7;
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final Set<String> cases = new HashSet<>();

  /// Returns sorted pairs. Many keys are the direct successor of another key.
  private static List<KeyValue> draw(SplittableRandom random, int count) {
    byte[] alphabet = {0, 1, (byte) 0xff};
    var keys = new TreeSet<>(ORDER);
    while (keys.size() < count) {
      var key = new byte[1 + random.nextInt(4)];
      for (int i = 0; i < key.length; i++) {
        key[i] = alphabet[random.nextInt(alphabet.length)];
      }
      keys.add(ByteString.copyFrom(key));
    }
    return keys.stream()
        .map(key ->
            KeyValue.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(new byte[random.nextInt(3) == 0 ? 300 : 0]))
                .build())
        .toList();
  }

  /// @param mostPairs a larger page is rejected
  private RangeResponse serve(List<KeyValue> pairs, RangeRequest request, int mostPairs) {
    assertThat(request.getLimit()).isPositive();
    assertThat(request.getRevision()).isEqualTo(request.getKey().equals(ALL.key()) ? 0 : REVISION);
    var rest =
        pairs.stream().filter(pair -> ORDER.compare(pair.getKey(), request.getKey()) >= 0).toList();
    int size = (int) Math.min(rest.size(), request.getLimit());
    if (size > mostPairs) {
      cases.add("too large");
      throw Status.RESOURCE_EXHAUSTED.asRuntimeException(ErrorNames.trailers("ANSWER_TOO_LARGE"));
    }
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(REVISION))
        .addAllKvs(rest.subList(0, size))
        .setMore(size < rest.size())
        .build();
  }

  @Test
  void pages_of_any_size_contain_each_pair_once() {
    for (int seed : Seeds.upTo(300)) {
      var random = new SplittableRandom(seed);
      var pairs = draw(random, random.nextInt(20));
      int mostPairs = 1 + random.nextInt(8);
      // A share of 2^20 has pages of 8 bytes.
      int shares = List.of(1, 16, 1 << 16, 1 << 17, 1 << 20).get(random.nextInt(5));
      var served = new HashSet<KeyValue>();
      Function<RangeRequest, RangeResponse> calls =
          request -> {
            var page = serve(pairs, request, mostPairs);
            if (!Collections.disjoint(served, page.getKvsList())) {
              cases.add("trimmed");
            }
            served.addAll(page.getKvsList());
            return page;
          };
      var first = ScanPages.read(calls, ScanPages.firstRequest(ALL, shares));
      var scan = new ScanPages(calls, ALL, shares, first).pairs();
      for (var pair : pairs) {
        assertThat(scan.next()).as("seed %d", seed).isEqualTo(pair);
      }
      assertThat(scan.hasNext()).as("seed %d", seed).isFalse();
    }
    assertThat(cases).contains("too large", "trimmed");
  }

  /// Returns a shard with the pairs of the buckets from `from` to before `to`, out of 4.
  private ScannedShard shard(
      int from, int to, List<List<KeyValue>> buckets, int mostPairs, BooleanSupplier isSplit) {
    var pairs =
        buckets.subList(from, to).stream()
            .flatMap(List::stream)
            .sorted(Comparator.comparing(KeyValue::getKey, ORDER))
            .toList();
    return new ScannedShard(
        WatchPosition.newBuilder().setFrom(bound(from)).setTo(bound(to)).build(),
        request -> {
          try {
            if (isSplit.getAsBoolean()) {
              cases.add(request.getRevision() == 0 ? "split at the start" : "split later");
              throw new IllegalStateException("the shard is split");
            }
            return CompletableFuture.completedFuture(serve(pairs, request, mostPairs));
          } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
          }
        });
  }

  private static ByteString bound(int bucket) {
    return bucket % 4 == 0
        ? ByteString.EMPTY
        : ByteString.copyFrom(new byte[] {(byte) (bucket * 64)});
  }

  @Test
  void the_halves_of_a_split_shard_continue_its_pages() {
    for (int seed : Seeds.upTo(16)) {
      var random = new SplittableRandom(seed);
      var pairs = draw(random, 30);
      var buckets = Stream.<List<KeyValue>>generate(ArrayList::new).limit(4).toList();
      pairs.forEach(pair -> buckets.get(random.nextInt(4)).add(pair));
      int mostPairs = 1 + random.nextInt(4);
      var readsUntilSplit = new AtomicInteger(random.nextInt(20));
      BooleanSupplier isSplit = () -> readsUntilSplit.getAndDecrement() <= 0;
      var quarters =
          IntStream.range(0, 4)
              .mapToObj(i -> shard(i, i + 1, buckets, mostPairs, () -> false))
              .toList();
      var halves =
          List.of(
              shard(0, 2, buckets, mostPairs, isSplit), shard(2, 4, buckets, mostPairs, isSplit));
      var scan =
          new SplitScans(
                  () -> quarters,
                  CompletableFuture::join,
                  failure -> failure.getCause() instanceof IllegalStateException,
                  Duration.ofHours(1))
              .begin(halves, ALL);
      assertThat(scan.stream()).as("seed %d", seed).containsExactlyElementsOf(pairs);
      assertThat(CursorText.positions(scan.cursorText())).isEqualTo(scan.cursor());
    }
    assertThat(cases).contains("too large", "split at the start", "split later");
  }

  @Test
  void a_scan_fails_if_no_shard_continues_its_pages() {
    var buckets = List.of(draw(new SplittableRandom(1), 70), List.<KeyValue>of());
    var reads = new AtomicInteger();
    var shard = shard(0, 1, buckets, 100, () -> reads.getAndIncrement() > 0);
    var scan =
        new SplitScans(
                () -> List.of(shard(1, 2, buckets, 100, () -> false)),
                CompletableFuture::join,
                failure -> true,
                Duration.ofHours(1))
            .begin(List.of(shard), ALL);
    assertThatThrownBy(scan::texts).hasRootCauseMessage("the shard is split");
  }
}
