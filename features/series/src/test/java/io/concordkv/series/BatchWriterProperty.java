package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.table.SpaceCost;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.GroupPoints;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Appends, deletions, upkeep at other members and crashes come between any two steps of a writer,
/// a packer and a reader. The points must always equal those of a map.
@Tag("scaled")
final class BatchWriterProperty {
  private static final int BLOCK_POINTS = 128;
  private static final int MAX_BATCHES = 8;
  private static final MemoryAccount MEMORY =
      MemoryBudget.unlimited().account(MemoryUse.REQUESTS, "");

  private static BatchWriter writer(SeriesStore store, int partitions) {
    return writer(store, partitions, cache());
  }

  private static KnownNumbers cache() {
    return new KnownNumbers(MEMORY, () -> 50);
  }

  private static BatchWriter writer(SeriesStore store, int partitions, KnownNumbers known) {
    return new BatchWriter(
        store, List.of(MEMORY), partitions, () -> MAX_BATCHES, BLOCK_POINTS, known);
  }

  private static SeriesName name(int number) {
    return new SeriesName("s" + number, Map.of());
  }

  private static SortedPoints points(Map<Long, Double> all) {
    return SortedPoints.of(
        SeriesPoints.newBuilder().addAllTimes(all.keySet()).addAllValues(all.values()).build());
  }

  private static void append(SeriesStore store, int series, long time, double value) {
    writer(store, 1).append(Map.of(name(series), points(Map.of(time, value))), () -> false);
  }

  private static PartitionReader reader(SeriesStore store, Runnable beforeRead) {
    return new PartitionReader(
        (request, _) -> {
          beforeRead.run();
          var answer = TxnResponse.newBuilder();
          for (var each : request.getSuccessList()) {
            var range = each.getRequestRange();
            var found =
                store.read(
                    RangeQuery.of(
                            new Span(
                                Bytes.of(range.getKey().toStringUtf8()),
                                Bytes.of(range.getRangeEnd().toStringUtf8())))
                        .limit(range.getLimit()));
            answer.getHeaderBuilder().setRevision(found.revision());
            var page = answer.addResponsesBuilder().getResponseRangeBuilder().setMore(found.more());
            found
                .pairs()
                .forEach(pair ->
                    page.addKvsBuilder()
                        .setKey(ByteStrings.of(pair.key()))
                        .setValue(ByteStrings.of(pair.value()))
                        .setCreateRevision(pair.createRevision())
                        .setModRevision(pair.modRevision()));
          }
          return answer.build();
        },
        new AssembledAnswer(MemoryBudget.unlimited().account(MemoryUse.ANSWERS, "")));
  }

  private static Map<SeriesName, Map<Long, Double>> read(
      SeriesStore store, long from, long last, Runnable beforeRead) {
    var names = store.read(RangeQuery.of(SeriesKeys.NAMES)).pairs();
    var reader = reader(store, beforeRead);
    try {
      reader.prefetch(names.stream().map(KeyValue::key).toList(), from, last);
    } catch (StatusException e) {
      throw new AssertionError(e);
    }
    var all = new HashMap<SeriesName, Map<Long, Double>>();
    for (var name : names) {
      var found = new TreeMap<Long, Double>();
      assertThat(all.put(SeriesName.decode(name.key(), name.value()), found))
          .as("a second number")
          .isNull();
      try {
        reader.points(
            name.key(),
            from,
            last,
            points -> {
              for (int i = 0; i < points.size(); i++) {
                Check.that(found.ceilingKey(points.time(i)) == null, "times ascend");
                found.put(points.time(i), points.value(i));
              }
              return true;
            });
      } catch (StatusException e) {
        throw new AssertionError(e);
      }
    }
    all.values().removeIf(Map::isEmpty);
    return all;
  }

  /// Runs `before` ahead of each read (null) and each commit.
  private record Interrupted(
      SeriesStore store, int rewriteBytes, Consumer<Operation.@Nullable GuardedCommit> before)
      implements SeriesStore {
    @Override
    public Result.Ranged read(RangeQuery query) {
      before.accept(null);
      return store.read(query);
    }

    @Override
    public Result.Committed commit(Operation.GuardedCommit commit) {
      before.accept(commit);
      return store.commit(commit);
    }
  }

  private static final class Run {
    final MemorySeriesStore store = new MemorySeriesStore();
    final Map<SeriesName, NavigableMap<Long, Double>> model = new HashMap<>();

    /// The series of running appends. Their order against other changes would be unknown.
    final Set<SeriesName> busy = new HashSet<>();

    final List<KnownNumbers> caches = List.of(cache(), cache());
    final Random random;
    final int partitions;
    final int series;
    long oldest = -200;
    int depth;

    Run(int seed) {
      random = new Random(seed * 7919L);
      partitions = 1 + seed % 2;
      series = seed % 3 == 0 ? 80 : 5;
    }

    BatchWriter disturbed(boolean crashes) {
      return writer(
          new Interrupted(
              store,
              random.nextBoolean() ? 600 : 60_000,
              commit -> {
                if (depth < 3 && random.nextInt(commit == null ? 40 : 4) == 0) {
                  step();
                  step();
                } else if (crashes && random.nextInt(60) == 0) {
                  throw new ConcordException(ErrorCode.TIMEOUT);
                }
              }),
          partitions,
          caches.get(random.nextInt(2)));
    }

    void step() {
      depth++;
      try {
        switch (random.nextInt(12)) {
          case 0, 1, 2 -> disturbed(true).packAll();
          case 3 -> disturbed(true).merge(oldest, 100);
          case 4, 5 -> disturbed(true).expire(oldest, random.nextBoolean());
          case 6 -> delete();
          case 7 -> oldest += random.nextInt(150);
          default -> append();
        }
      } catch (ConcordException crash) {
        assertThat(crash.code()).isEqualTo(ErrorCode.TIMEOUT);
      }
      depth--;
      check(oldest, oldest + 10_000, () -> {});
    }

    void append() {
      var added = new LinkedHashMap<SeriesName, Map<Long, Double>>();
      random
          .ints(1 + random.nextInt(series), 0, series)
          .mapToObj(BatchWriterProperty::name)
          .filter(busy::add)
          .forEach(name -> {
            var some = new HashMap<Long, Double>();
            boolean many = random.nextInt(20 * series) == 0;
            random
                .longs(many ? 2000 : 1 + random.nextInt(9), oldest, oldest + (many ? 2000 : 60))
                .forEach(time -> some.put(time, random.nextInt(9) / 2.0));
            added.put(name, some);
          });
      var request = new LinkedHashMap<SeriesName, SortedPoints>();
      added.forEach((name, some) -> request.put(name, points(some)));
      disturbed(false).append(request, () -> false);
      added.forEach((name, some) -> model.computeIfAbsent(name, _ -> new TreeMap<>()).putAll(some));
      busy.removeAll(added.keySet());
    }

    void delete() {
      for (var pair : store.read(RangeQuery.of(SeriesKeys.NAMES)).pairs()) {
        var name = SeriesName.decode(pair.key(), pair.value());
        if (!busy.contains(name) && random.nextInt(4) == 0) {
          var spans =
              Stream.concat(
                  Stream.of(Span.of(pair.key())),
                  reader(store, () -> {}).dependents(pair.key()).stream());
          var _ = store.commit(SeriesStore.guarded(spans.map(SeriesStore::delete).toList()));
          model.remove(name);
        }
      }
    }

    void check(long from, long last, Runnable beforeRead) {
      var expected = new HashMap<SeriesName, Map<Long, Double>>();
      model.forEach((name, all) -> expected.put(name, all.subMap(from, true, last, true)));
      expected.values().removeIf(Map::isEmpty);
      expected.keySet().removeAll(busy);
      var found = read(store, from, last, beforeRead);
      found.keySet().removeAll(busy);
      assertThat(found).isEqualTo(expected);
    }
  }

  @Test
  void only_expired_and_deleted_points_vanish_and_in_the_end_all_their_keys() {
    for (int seed = 0; seed < Repetitions.of(4, 100); seed++) {
      var run = new Run(seed);
      var writer = writer(run.store, run.partitions);
      for (int round = 0; round < 30; round++) {
        run.step();
        long from = run.oldest + run.random.nextInt(40);
        run.check(
            from,
            from + run.random.nextInt(2000),
            () -> {
              if (run.random.nextInt(8) == 0) {
                writer.packAll();
                writer.merge(run.oldest, Long.MAX_VALUE);
              }
            });
      }
      var full =
          new Interrupted(
              run.store,
              600,
              commit -> assertThat(commit == null ? 0 : SpaceCost.of(commit)).isZero());
      writer(full, run.partitions).expire(run.oldest + 10_000, true);
      assertThat(run.store.keys(Span.prefix(Bytes.EMPTY), 0).pairs())
          .allMatch(pair -> pair.key().toUtf8().matches("[efn]/.*"));
    }
  }

  /// With few times, new points often fall on the first or the last time of a block.
  @Test
  void points_at_the_bounds_of_blocks_replace_earlier_ones() {
    Gen.check(
        Repetitions.of(40, 1000),
        gen -> {
          var store = new MemorySeriesStore();
          var writer = writer(store, 1);
          var model = new HashMap<SeriesName, Map<Long, Double>>();
          for (int step = 0; step < 40; step++) {
            var name = name(gen.below(2));
            var added = new HashMap<Long, Double>();
            for (int left = gen.between(1, 3); left > 0; left--) {
              added.put((long) gen.below(4 + step), (double) step);
            }
            writer.append(Map.of(name, points(added)), () -> false);
            model.computeIfAbsent(name, _ -> new HashMap<>()).putAll(added);
            if (!gen.oneIn(3)) {
              writer.packAll();
            }
            if (gen.oneIn(4)) {
              writer.merge(0, gen.between(2, 50));
            }
            assertThat(read(store, 0, 50, () -> {})).isEqualTo(model);
            assertThat(
                    store.keys(SeriesPartition.all(1).getFirst().blocks(), 0).pairs().stream()
                        .map(pair -> BlockKey.parse(pair.key()))
                        .gather(Gatherers.windowSliding(2)))
                .as("the periods of blocks do not overlap")
                .allMatch(two ->
                    two.size() < 2 || two.getFirst().lastMillis() < two.getLast().firstMillis());
          }
        });
  }

  @Test
  void the_deletion_of_packed_batches_ends_other_runs() {
    var store = new MemorySeriesStore();
    append(store, 0, 1, 1);
    var partition = SeriesPartition.all(1).getFirst();
    try (var slow = new BlockEdits(store, partition, MEMORY, BLOCK_POINTS);
        var other = new BlockEdits(store, partition, MEMORY, BLOCK_POINTS)) {
      var batch = Objects.requireNonNull(store.first(partition.batches()));
      slow.replace(List.of(), GroupPoints.read(0, List.of(ColumnCodec.batch(batch))));
      other.retire(batch.key());
      other.flush();
      assertThatThrownBy(slow::flush).isInstanceOf(BlockEdits.Overtaken.class);
    }
  }

  @Test
  void under_constant_appends_an_expired_series_vanishes_unless_it_gets_a_point() {
    var store = new MemorySeriesStore();
    append(store, 0, 1, 1);
    append(store, 1, 1, 1);
    writer(store, 1).packAll();
    for (int series : List.of(2, 1)) {
      writer(
              new Interrupted(
                  store,
                  600,
                  commit -> {
                    if (commit != null) {
                      append(store, series, 9, 2);
                    }
                  }),
              1)
          .expire(5, false);
    }
    assertThat(store.keys(SeriesKeys.NAMES, 1).count()).isEqualTo(2);
    assertThat(read(store, 0, 9, () -> {}))
        .isEqualTo(Map.of(name(1), Map.of(9L, 2.0), name(2), Map.of(9L, 2.0)));
  }

  @Test
  void an_append_that_crosses_the_expiry_of_its_series_is_kept() {
    var store = new MemorySeriesStore();
    append(store, 0, 1, 1);
    append(
        new Interrupted(
            store,
            600,
            commit -> {
              if (commit != null) {
                writer(store, 1).expire(5, true);
              }
            }),
        0,
        9,
        2);
    assertThat(read(store, 0, 9, () -> {})).isEqualTo(Map.of(name(0), Map.of(9L, 2.0)));
  }

  @Test
  void scrapes_take_few_bytes_and_few_keys() {
    var store = new MemorySeriesStore();
    var costs = new ArrayList<Long>();
    var writer =
        new BatchWriter(
            new Interrupted(
                store,
                SeriesStore.COMMIT_BYTES,
                commit -> costs.add(commit == null ? 0 : SpaceCost.of(commit))),
            List.of(MEMORY),
            1,
            () -> 20,
            ColumnCodec.MAX_POINTS,
            cache());
    for (long scrape = 0; scrape < 400; scrape++) {
      var samples = new HashMap<SeriesName, SortedPoints>();
      for (int i = 0; i < 64; i++) {
        samples.put(name(i), points(Map.of(15_000 * scrape, (double) (i * scrape))));
      }
      writer.append(samples, () -> false);
      writer.merge(0, Long.MAX_VALUE);
      assertThat(store.keys(SeriesPartition.BATCHES, 1).count()).isBetween(1L, 20L);
    }
    assertThat(costs.stream().mapToLong(Long::longValue).sum() / (400 * 64)).isLessThan(20);
    assertThat(store.keys(SeriesPartition.all(1).getFirst().blocks(), 1).count())
        .isBetween(2L, 16L);
  }

  @Test
  void cached_numbers_end_with_their_epoch_and_with_the_content_of_the_replica() {
    var partition = new SeriesPartition("0");
    try (var known = cache()) {
      known.add(new KnownNumbers.Epoch(partition, 1, 5), name(0).keys(), 7);
      assertThat(known.find(new KnownNumbers.Epoch(partition, 1, 5), name(0).keys())).isEqualTo(7);
      assertThat(known.find(new KnownNumbers.Epoch(partition, 1, 6), name(0).keys())).isNull();
      assertThat(known.find(new KnownNumbers.Epoch(partition, 2, 5), name(0).keys())).isNull();
    }
  }

  @Test
  void packing_goes_on_while_requests_have_all_their_memory() {
    var store = new MemorySeriesStore();
    append(store, 0, 1, 1);
    var full = MemoryBudget.ofHeap(1L << 30).account(MemoryUse.REQUESTS, "");
    full.open().charge(full.freeBytes());
    new BatchWriter(store, List.of(full, MEMORY), 1, () -> MAX_BATCHES, BLOCK_POINTS, cache())
        .packAll();
    assertThat(store.first(SeriesPartition.BATCHES)).isNull();
  }
}
