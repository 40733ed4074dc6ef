package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Appends, crashes and other packers come between any two steps of a packer. After each commit,
/// the stored points must equal those of a map.
final class ChunkPackerProperty {
  private static final SeriesName NAME = new SeriesName("a", Map.of());
  private static final SeriesKeys KEYS = NAME.keys();
  private static final MemoryAccount MEMORY =
      MemoryBudget.ofHeap(1L << 30).account(MemoryUse.REQUESTS, "");

  /// Has room for about one full tail, so that a packer takes a series in parts.
  private static MemoryAccount scarce() {
    var account = MemoryBudget.ofHeap(1L << 30).account(MemoryUse.REQUESTS, "");
    account.open().charge(account.freeBytes() - 2 * PointCodec.WORKING_BYTES - 90_000);
    return account;
  }

  private static final class DisturbedStore implements SeriesStore {
    private final MemorySeriesStore store = new MemorySeriesStore();
    private final TreeMap<Long, Double> model = new TreeMap<>();

    private final Random random;
    private int depth;

    DisturbedStore(long seed) {
      random = new Random(seed);
    }

    @Override
    public Result.Ranged read(RangeQuery query) {
      disturb();
      return store.read(query);
    }

    @Override
    public Result.Committed commit(Operation.GuardedCommit commit) {
      disturb();
      var result = store.commit(commit);
      if (depth > 0) {
        check();
      }
      return result;
    }

    private void disturb() {
      switch (depth == 0 ? -1 : random.nextInt(24)) {
        case 0, 1 -> {
          append();
          if (depth < 2) {
            pack();
          }
        }
        case 2, 3 -> throw new ConcordException(ErrorCode.TIMEOUT);
        default -> {}
      }
    }

    void append() {
      var points = NAME.message();
      for (int left = 1 + random.nextInt(random.nextBoolean() ? 5 : 1200); left > 0; left--) {
        long time = random.nextInt(-1500, 1500);
        double value = random.nextInt(100);
        points.addTimes(time).addValues(value);
        model.put(time, value);
      }
      int outer = depth;
      depth = 0;
      new TailWriter(this, MEMORY, () -> 1000)
          .append(Map.of(NAME, SortedPoints.of(points.build())), () -> false);
      depth = outer;
    }

    void pack() {
      depth++;
      try (var packer =
          random.nextInt(3) == 0
              ? new ChunkPacker(this, MEMORY, COMMIT_BYTES)
              : new ChunkPacker(this, scarce(), 4000)) {
        packer.packAll();
      } catch (ConcordException crash) {
        assertThat(crash.code()).isIn(ErrorCode.TIMEOUT, ErrorCode.TOO_MANY_REQUESTS);
      }
      depth--;
    }

    void check() {
      assertThat(store.points(KEYS)).isEqualTo(model);
    }
  }

  @Test
  void no_step_of_a_packer_changes_a_point() {
    for (int seed = 0; seed < 8; seed++) {
      var store = new DisturbedStore(seed);
      for (int round = 0; round < 15; round++) {
        store.append();
        store.pack();
      }
      try (var packer = new ChunkPacker(store, MEMORY, 4000)) {
        packer.packAll();
        store.check();
        assertThat(store.first(SeriesKeys.TAILS)).isNull();
        long bound = SeriesKeys.bound(Objects.requireNonNull(store.first(KEYS.chunks())).key());
        packer.expire(bound);
        store.check();
        packer.expire(bound + 1);
        store.model.headMap(bound, true).clear();
        store.check();
      }
    }
  }

  /// The other packer takes one step and crashes. The test repeats this before each commit.
  @Test
  void newer_tails_do_not_overtake_those_that_another_packer_has_left() {
    for (int step = 0; step < 6; step++) {
      var store = new DisturbedStore(1);
      while (store.model.size() < 2000) {
        store.append();
      }
      var crashing =
          before(
              1,
              store,
              () -> {
                throw new ConcordException(ErrorCode.TIMEOUT);
              });
      try (var other = new ChunkPacker(crashing, MEMORY, 4000);
          var packer =
              new ChunkPacker(
                  before(
                      step,
                      store,
                      () ->
                          assertThatThrownBy(other::packAll).isInstanceOf(ConcordException.class)),
                  scarce(),
                  4000)) {
        packer.packAll();
      }
      store.check();
    }
  }

  private static SeriesStore before(int step, SeriesStore store, Runnable fault) {
    return new SeriesStore() {
      private int commits;

      @Override
      public Result.Ranged read(RangeQuery query) {
        return store.read(query);
      }

      @Override
      public Result.Committed commit(Operation.GuardedCommit commit) {
        if (commits++ == step) {
          fault.run();
        }
        return store.commit(commit);
      }
    };
  }

  @Test
  void writers_pack_at_the_limits_of_a_series_and_of_a_shard() {
    for (int names : List.of(1, 50)) {
      var store = new DisturbedStore(0);
      var writer = new TailWriter(store, MEMORY, () -> 100);
      for (int i = 0; i < 250; i++) {
        writer.append(
            Map.of(
                new SeriesName("s" + i % names, Map.of()),
                SortedPoints.of(NAME.message().addTimes(i).addValues(i).build())),
            () -> false);
        assertThat(store.keys(SeriesKeys.TAILS, 1).count()).isBetween(1L, names == 1 ? 64L : 100L);
      }
    }
  }

  @Test
  void a_packer_fails_after_a_step_of_another_one() {
    var store = new DisturbedStore(0);
    while (store.model.size() < 1500) {
      store.append();
    }
    try (var slow = new ChunkPacker(store, MEMORY, SeriesStore.COMMIT_BYTES);
        var other = new ChunkPacker(store, MEMORY, 4000)) {
      slow.pack(KEYS);
      other.pack(KEYS);
      long revision = store.store.revision();
      slow.flush();
      assertThat(store.store.revision()).isEqualTo(revision);
      other.flush();
      store.check();
      assertThat(store.first(SeriesKeys.TAILS)).isNull();
    }
  }

  private static void append(SeriesStore store, SeriesName name, long... times) {
    var points = name.message();
    for (long time : times) {
      points.addTimes(time).addValues(1);
    }
    new TailWriter(store, MEMORY, () -> 1000)
        .append(Map.of(name, SortedPoints.of(points.build())), () -> false);
  }

  @Test
  void a_tail_expires_only_with_its_last_point_and_a_name_only_with_its_last_tail() {
    var store = new MemorySeriesStore();
    append(store, NAME, 5, 9);
    append(store, NAME, 7, 10);
    long freeBytes = MEMORY.freeBytes();
    try (var packer = new ChunkPacker(store, MEMORY, 4000)) {
      packer.expireTails(10);
      packer.expire(10);
      assertThat(store.points(KEYS)).containsOnlyKeys(7L, 10L);
      assertThat(store.first(SeriesKeys.NAMES)).isNotNull();

      packer.expireTails(11);
      packer.expire(11);
      assertThat(store.points(KEYS)).isEmpty();
      assertThat(store.first(SeriesKeys.NAMES)).isNull();
    }
    assertThat(MEMORY.freeBytes()).isEqualTo(freeBytes);
  }

  @Test
  void a_packer_that_starts_in_the_middle_packs_all_series_in_commits_of_a_bounded_size() {
    var store = new MemorySeriesStore();
    for (int i = 0; i < 100; i++) {
      append(store, new SeriesName("s" + i, Map.of()), 1);
    }
    var middle = store.keys(SeriesKeys.TAILS, 50).pairs().getLast().key();
    long before = store.revision();
    try (var packer = new ChunkPacker(store, MEMORY, 10 * SeriesStore.OPERATION_BYTES)) {
      packer.packFrom(middle);
    }
    assertThat(store.first(SeriesKeys.TAILS)).isNull();
    assertThat(store.revision() - before).isBetween(20L, 30L);
  }
}
