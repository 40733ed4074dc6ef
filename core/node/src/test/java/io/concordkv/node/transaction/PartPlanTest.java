package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.storage.engine.Engines;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Parts of commits over a plain keyspace and a sharded one.
final class PartPlanTest {
  private static final Bytes KEY = Bytes.wrap(new byte[CommitRequest.KEY_BYTES]);
  private static final Span ALL = Span.prefix(Bytes.EMPTY);

  private final ShardMap map;
  private final int plain;
  private final int sharded;
  private final ShardRouter router;

  PartPlanTest() {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    var first = ShardMap.EMPTY.with(ShardMap.EMPTY.create("plain", settings, List.of(1L)));
    map =
        first.with(
            first.create(
                "sharded",
                settings,
                Partitioning.hashed(HashInput.TAG, 0),
                Collections.nCopies(130, List.of(1L))));
    plain = Objects.requireNonNull(map.keyspace("plain")).id();
    var keyspace = Objects.requireNonNull(map.keyspace("sharded"));
    sharded = keyspace.id();
    router = new ShardRouter(keyspace, map.shardsOf(sharded));
  }

  private long shard(String key) {
    return router.shard(Bytes.of(key)).id();
  }

  private static Operation put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
  }

  private static ReadVersion version(String key, long revision) {
    return ReadVersion.inOneShard(Span.of(Bytes.of(key)), revision, 1);
  }

  private static CommitRequest.Part part(
      int keyspace, List<ReadVersion> reads, List<Compare> compares, Operation... writes) {
    return new CommitRequest.Part(keyspace, Principal.NOBODY, reads, compares, List.of(writes));
  }

  private PartPlan plan(CommitRequest.Part... parts) {
    var request = CommitRequest.withoutAge(List.of(parts), Priority.NORMAL, null, KEY, false, 1000);
    return PartPlan.of(request, map, new ShardRouters());
  }

  @Test
  void a_part_that_was_moved_to_the_end_knows_its_place() {
    var parts =
        plan(
                part(sharded, List.of(), List.of(), put("{5}"), put("{7}"), put("{9}")),
                part(plain, List.of(), List.of(), put("x")))
            .parts();
    assertThat(parts).hasSize(4);

    for (int place = 0; place < parts.size(); place++) {
      var moved = new ArrayList<>(parts);
      moved.add(moved.remove(place));
      assertThat(PartPlan.placeOfLast(moved, map)).isEqualTo(place);
    }
    assertThat(PartPlan.placeOfLast(parts, ShardMap.EMPTY)).isEqualTo(-1);
  }

  /// `{5}` and `{7}` are in different shards.
  @Test
  void each_key_belongs_to_the_part_of_its_shard() {
    var plan =
        plan(
            part(sharded, List.of(version("a{5}", 3)), List.of(), put("b{5}"), put("c{7}")),
            part(plain, List.of(), List.of(), put("x"), put("y")));
    var shards = plan.parts().stream().map(TransactionPart::shard).toList();
    assertThat(shards.getFirst()).isEqualTo(map.shardsOf(plain).getFirst().id());
    assertThat(shards.subList(1, 3)).containsExactlyInAnyOrder(shard("{5}"), shard("{7}"));
    assertThat(shards).isSorted();
    var five = plan.parts().get(shards.indexOf(shard("{5}"))).content();
    assertThat(five.success()).containsExactly(put("b{5}"));
    assertThat(five.compares()).hasSize(1);
    assertThat(plan.parts().get(shards.indexOf(shard("{7}"))).content().compares()).isEmpty();
  }

  @Test
  void a_failed_condition_has_its_place_in_the_request() {
    var reads = List.of(version("{5}", 1), version("{7}", 1), version("x{5}", 1));
    var absent =
        new Compare(
            Span.of(Bytes.of("y{5}")),
            Compare.Target.VERSION,
            Compare.Result.EQUAL,
            0,
            Bytes.EMPTY);
    var plan = plan(part(sharded, reads, List.of(absent)));
    var rank = new TransactionRank(Priority.NORMAL, 1, 1, 1);
    assertThat(plan.failed(rank, shard("{5}"), 1))
        .isEqualTo(new CommitOutcome.Failed(rank, sharded, 2));
    assertThat(plan.failed(rank, shard("{5}"), 2).condition()).isEqualTo(3);
    assertThat(plan.failed(rank, shard("{7}"), 0).condition()).isEqualTo(1);
    assertThat(plan.failed(rank, shard("{7}"), -1).condition()).isEqualTo(-1);
  }

  /// Keys that begin with a complete tag are in one shard.
  @Test
  void a_range_of_one_shard_needs_only_that_shard() {
    var range = ReadVersion.inOneShard(Span.prefix(Bytes.of("{5}")), 9, 4);
    var plan = plan(part(sharded, List.of(range), List.of()));
    assertThat(plan.parts()).extracting(TransactionPart::shard).containsExactly(shard("{5}"));
    assertThat(plan.parts().getFirst().content().compares())
        .extracting(Compare::number)
        .containsExactly(10L, 4L);
  }

  @Test
  void a_commit_over_too_many_shards_names_the_limit() {
    var writes = IntStream.range(0, 128).mapToObj(i -> put("key/" + i)).toArray(Operation[]::new);
    assertThat(plan(part(sharded, List.of(), List.of(), writes)).parts()).hasSizeGreaterThan(16);
    var versions = new ArrayList<ReadVersion.InShard>();
    router.all().forEach(shard -> versions.add(new ReadVersion.InShard(shard.id(), 1, 0)));
    var range = new ReadVersion(ALL, 0, 0, versions);
    assertThatThrownBy(() -> plan(part(sharded, List.of(range), List.of())))
        .hasMessageContaining("at most 128 shards, not 130: a range")
        .hasMessageContaining("keys with the same {tag} share one shard");
    assertThatThrownBy(
            () -> plan(part(sharded, List.of(ReadVersion.inOneShard(ALL, 5, 1)), List.of())))
        .hasMessageContaining("needs the field `shards` of the read");
  }

  @Test
  void a_put_with_a_lease_needs_only_the_shard_of_its_key() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 7, false, false, false);
    assertThat(plan(part(plain, List.of(), List.of(), put)).parts()).hasSize(1);
    assertThat(plan(part(sharded, List.of(), List.of(), put)).parts()).hasSize(1);
  }

  @Test
  void a_shard_that_the_read_did_not_see_counts_as_changed() {
    var range = new ReadVersion(ALL, 0, 3, List.of(new ReadVersion.InShard(7, 5, 3)));
    assertThat(range.in(7)).isEqualTo(ReadVersion.inOneShard(ALL, 5, 3));
    assertThat(range.in(8).count()).isEqualTo(-1);
    assertThat(version("a", 3).in(8)).isEqualTo(version("a", 3));
  }

  /// An empty shard compares a key of zeros, so it would decide differently than the whole range.
  @Test
  void only_some_comparisons_can_cover_several_shards() {
    var exists = new Compare(ALL, Compare.Target.VERSION, Compare.Result.GREATER, 0, Bytes.EMPTY);
    var value = new Compare(ALL, Compare.Target.VALUE, Compare.Result.ANY, 0, Bytes.EMPTY);
    for (var compare : List.of(exists, value)) {
      assertThatThrownBy(() -> plan(part(sharded, List.of(), List.of(compare))))
          .hasMessageContaining("a comparison over several shards");
    }
    var empty = new Compare(ALL, Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    assertThatThrownBy(() -> plan(part(sharded, List.of(), List.of(empty))))
        .hasMessageContaining("at most 128 shards");
  }

  /// Each shard without a key of the range must agree, or the result would depend on the layout.
  @Test
  void a_condition_may_span_shards_only_if_it_holds_for_an_absent_key() {
    for (var result : Compare.Result.values()) {
      for (long number = -1; number <= 1; number++) {
        var compare = new Compare(ALL, Compare.Target.MOD, result, number, Bytes.EMPTY);
        var commit = new Operation.GuardedCommit(List.of(compare), List.of(), List.of());
        var engine =
            Engines.installed().open(new Simulation(1).env("n"), "redblack", "data", Map.of());
        boolean holds = MvccStore.open(engine, MvccOptions.DEFAULT).read(commit).get().succeeded();
        // The keyspace has too many shards for any commit, but conditions are checked first.
        assertThatThrownBy(() -> plan(part(sharded, List.of(), List.of(compare))))
            .isInstanceOfSatisfying(
                ConcordException.class,
                refusal ->
                    assertThat(refusal.code() == ErrorCode.COMPARE_OVER_SHARDS)
                        .as("%s", compare)
                        .isNotEqualTo(holds));
      }
    }
  }
}
