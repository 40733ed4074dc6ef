package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Kind;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class ShardRouterTest {
  private static final Partitioning BY_KEY = Partitioning.hashed(HashInput.KEY, 0);
  private static final Partitioning BY_TAG = Partitioning.hashed(HashInput.TAG, 0);
  private static final Partitioning BY_PATH = Partitioning.hashed(HashInput.PATH, 2);

  private static ShardRouter router(Partitioning partitioning, List<Bytes> splitPoints) {
    var keyspace =
        new KeyspaceDescriptor(
            7, "orders", Kind.SHARDED, partitioning, KeyspaceSettings.DEFAULT, false, false, false);
    var shards = new ArrayList<ShardDescriptor>();
    var from = Bytes.EMPTY;
    for (int i = 0; i <= splitPoints.size(); i++) {
      var to = i == splitPoints.size() ? Bytes.EMPTY : splitPoints.get(i);
      shards.add(
          new ShardDescriptor(
              10 + i,
              7,
              from,
              to,
              0,
              0,
              0,
              0,
              0,
              List.of(),
              List.of(),
              ShardDescriptor.Purpose.KEYS));
      from = to;
    }
    return new ShardRouter(keyspace, shards.reversed());
  }

  private static List<Long> ids(List<ShardDescriptor> shards) {
    return shards.stream().map(ShardDescriptor::id).toList();
  }

  private static Span span(String key, String end) {
    return new Span(Bytes.of(key), Bytes.of(end));
  }

  @Test
  void a_range_keyspace_divides_keys_at_its_split_points() {
    var router = router(Partitioning.WHOLE, List.of(Bytes.of("f"), Bytes.of("m")));
    assertThat(router.shard(Bytes.of("a")).id()).isEqualTo(10);
    assertThat(router.shard(Bytes.of("f")).id()).isEqualTo(11);
    assertThat(router.shard(Bytes.of("z")).id()).isEqualTo(12);
    assertThat(ids(router.shards(span("a", "f")))).containsExactly(10L);
    assertThat(ids(router.shards(span("a", "fa")))).containsExactly(10L, 11L);
    assertThat(ids(router.shards(span("g", "\0")))).containsExactly(11L, 12L);
    assertThat(router.shards(span("z", "a"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "key-%d",
    "/registry/pods/default/%08d",
    "user:%d:profile",
    "%d",
  })
  void hashes_spread_numbered_keys_over_all_shards(String format) {
    var router = router(BY_KEY, HashBuckets.splitPoints(64));
    var counts = new TreeMap<Long, Integer>();
    for (int i = 0; i < 20_000; i++) {
      counts.merge(router.shard(Bytes.of(format.formatted(i))).id(), 1, Integer::sum);
    }
    assertThat(counts).hasSize(64);
    assertThat(counts.values()).allSatisfy(count -> assertThat(count).isBetween(250, 375));
  }

  @Test
  void keys_with_the_same_tag_share_a_bucket() {
    var buckets = new HashBuckets(BY_TAG);
    assertThat(buckets.input(Bytes.of("cart/{ann}/1"))).isEqualTo(Bytes.of("ann"));
    assertThat(buckets.bucket(Bytes.of("cart/{ann}/1")))
        .isEqualTo(buckets.bucket(Bytes.of("orders/{ann}")));
    assertThat(buckets.input(Bytes.of("a{}b"))).isEqualTo(Bytes.of("a{}b"));
    assertThat(buckets.input(Bytes.of("a{b"))).isEqualTo(Bytes.of("a{b"));
  }

  @Test
  void a_scan_below_the_hashed_path_needs_one_shard() {
    var buckets = new HashBuckets(BY_PATH);
    assertThat(buckets.input(Bytes.of("/pods/a/x/y"))).isEqualTo(Bytes.of("/pods/a"));
    assertThat(buckets.input(Bytes.of("pods/a/x"))).isEqualTo(Bytes.of("pods/a"));
    assertThat(buckets.input(Bytes.of("/pods/a"))).isEqualTo(Bytes.of("/pods/a"));

    var router = router(BY_PATH, HashBuckets.splitPoints(8));
    var own = router.shard(Bytes.of("/pods/a/x")).id();
    assertThat(ids(router.shards(Span.prefix(Bytes.of("/pods/a/"))))).containsExactly(own);
    assertThat(ids(router.shards(span("/pods/a/x", "/pods/a/y")))).containsExactly(own);
    assertThat(router.shards(Span.prefix(Bytes.of("/pods/a")))).hasSize(8);
    assertThat(router.shards(span("/pods/a/x", "/pods/b"))).hasSize(8);
  }

  @Test
  void a_scan_of_keys_with_a_common_tag_needs_one_shard() {
    var router = router(BY_TAG, HashBuckets.splitPoints(8));
    var own = router.shard(Bytes.of("x{ann}")).id();
    assertThat(ids(router.shards(Span.prefix(Bytes.of("cart/{ann}/"))))).containsExactly(own);
    assertThat(ids(router.shards(Span.prefix(Bytes.of("cart/{ann}"))))).containsExactly(own);
    assertThat(router.shards(Span.prefix(Bytes.of("cart/{ann")))).hasSize(8);
    assertThat(router.shards(span("cart/{ann}/", "cart/{bob}/"))).hasSize(8);
    assertThat(router.shards(span("cart/{ann}/", "\0"))).hasSize(8);
  }

  @ParameterizedTest
  @EnumSource
  void each_key_is_in_the_range_of_one_shard(HashInput input) {
    var partitioning = Partitioning.hashed(input, input == HashInput.PATH ? 1 : 0);
    var router = router(partitioning, HashBuckets.splitPoints(5));
    for (int i = 0; i < 100; i++) {
      var key = Span.of(Bytes.of("a" + i + "/{b}/" + i));
      assertThat(
              router.all().stream()
                  .filter(
                      each -> new ShardRange(partitioning, each.from(), each.to()).mayHave(key)))
          .containsExactly(router.shard(key.key()));
    }
  }

  @Test
  void routers_are_equal_if_they_find_the_same_shards() {
    var router = router(BY_KEY, HashBuckets.splitPoints(4));
    assertThat(router)
        .isEqualTo(router(BY_KEY, HashBuckets.splitPoints(4)))
        .hasSameHashCodeAs(router(BY_KEY, HashBuckets.splitPoints(4)))
        .isNotEqualTo(router(BY_TAG, HashBuckets.splitPoints(4)))
        .isNotEqualTo(router(BY_KEY, HashBuckets.splitPoints(5)));
  }

  @Test
  void shards_without_the_first_keys_are_an_error() {
    var keyspace = KeyspaceDescriptor.DEFAULT;
    assertThatThrownBy(() -> new ShardRouter(keyspace, List.of()))
        .hasMessageContaining("no shard has the first keys of default");
  }
}
