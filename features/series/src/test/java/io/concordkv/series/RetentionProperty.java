package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Series with overlapping times expire, while appends, packers and crashes come between any two
/// steps. Only expired points may vanish, and in the end nearly all of them do.
final class RetentionProperty {
  private static final MemoryAccount MEMORY =
      MemoryBudget.unlimited().account(MemoryUse.REQUESTS, "");
  private static final List<SeriesName> NAMES =
      List.of(
          new SeriesName("a", Map.of()),
          new SeriesName("a", Map.of("b", "c")),
          new SeriesName("ab", Map.of()));

  private static final class Run implements SeriesStore {
    private final MemorySeriesStore store = new MemorySeriesStore();
    private final Map<SeriesName, NavigableMap<Long, Double>> models = new HashMap<>();
    private final Random random;
    private long oldest = -2000;

    Run(long seed) {
      random = new Random(seed);
    }

    private NavigableMap<Long, Double> model(SeriesName name) {
      return models.computeIfAbsent(name, _ -> new TreeMap<>());
    }

    private SeriesName anyName() {
      return NAMES.get(random.nextInt(NAMES.size()));
    }

    @Override
    public Result.Ranged read(RangeQuery query) {
      disturb(40);
      return store.read(query);
    }

    @Override
    public Result.Committed commit(Operation.GuardedCommit commit) {
      disturb(4);
      var result = store.commit(commit);
      check();
      return result;
    }

    private void disturb(int rarity) {
      switch (random.nextInt(rarity)) {
        case 0 -> append();
        case 1 -> {
          append();
          work(store, ChunkPacker::packAll);
        }
        case 2 -> throw new ConcordException(ErrorCode.TIMEOUT);
        default -> {}
      }
    }

    void append() {
      var name = anyName();
      var points = name.message();
      long first = oldest + random.nextInt(-1000, 1000);
      for (int i = random.nextInt(random.nextInt(4) == 0 ? 3000 : 3); i >= 0; i--) {
        double value = random.nextInt(100);
        points.addTimes(first + i).addValues(value);
        model(name).put(first + i, value);
      }
      new TailWriter(store, MEMORY, () -> 1000)
          .append(Map.of(name, SortedPoints.of(points.build())), () -> false);
    }

    void work(SeriesStore on, Consumer<ChunkPacker> job) {
      try (var packer = new ChunkPacker(on, MEMORY, random.nextBoolean() ? 8000 : COMMIT_BYTES)) {
        job.accept(packer);
      } catch (ConcordException crash) {
        assertThat(crash.code()).isEqualTo(ErrorCode.TIMEOUT);
      }
    }

    /// Moves the retention to the end of a chunk or a series, or just behind it. It may also become
    /// longer.
    void moveRetention() {
      var name = anyName();
      var chunks = store.keys(name.keys().chunks(), 0).pairs();
      if (!chunks.isEmpty()) {
        long bound = SeriesKeys.bound(chunks.get(random.nextInt(chunks.size())).key());
        oldest = Math.min(bound, model(name).lastKey()) + random.nextInt(2);
      }
    }

    void check() {
      for (var name : NAMES) {
        var stored = store.points(name.keys());
        model(name).headMap(oldest).keySet().retainAll(stored.keySet());
        assertThat(stored).isEqualTo(model(name));
        assertThat(store.first(Span.of(name.keys().name(name.name()))) != null)
            .as("exactly the series with points have a name")
            .isEqualTo(!stored.isEmpty());
      }
    }

    void settle() {
      work(
          store,
          packer -> {
            packer.packAll();
            packer.expire(oldest);
            packer.expire(oldest);
          });
      check();
      for (var name : NAMES) {
        assertThat(model(name).headMap(oldest).size())
            .as("expired points remain only in a chunk with others")
            .isLessThan(model(name).tailMap(oldest).isEmpty() ? 1 : PointCodec.MAX_POINTS);
      }
    }
  }

  @Test
  void only_expired_points_vanish() {
    for (int seed = 0; seed < 6; seed++) {
      var run = new Run(seed);
      for (int round = 1; round <= 30; round++) {
        run.append();
        run.work(round % 3 == 0 ? run : run.store, ChunkPacker::packAll);
        run.moveRetention();
        run.work(run, packer -> packer.expire(run.oldest));
        if (round % 10 == 0) {
          run.settle();
        }
      }
    }
  }
}
