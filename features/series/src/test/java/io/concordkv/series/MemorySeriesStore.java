package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SortedPoints;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// A shard for series in memory.
final class MemorySeriesStore implements SeriesStore {
  private final Engine engine =
      Engines.installed().open(new Simulation(1).env("node"), "redblack", "data", Map.of());
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);
  private final PointCodec codec = new PointCodec();

  @Override
  public Result.Ranged read(RangeQuery query) {
    return store.range(query).run();
  }

  @Override
  public Result.Committed commit(Operation.GuardedCommit commit) {
    var batch = new WriteBatch();
    var loaded =
        switch (store.prepare(List.of(commit))) {
          case MvccStore.Prepared.Ready(var values) -> values;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var outcome = store.apply(List.of(commit), loaded, batch).outcomes().getFirst();
    engine.write(batch);
    return (Result.Committed) ((Outcome.Done) outcome).result();
  }

  long revision() {
    return store.revision();
  }

  /// The points that a reader sees. It checks the bounds of the chunks.
  NavigableMap<Long, Double> points(SeriesKeys series) {
    var all = SortedPoints.NONE;
    long bound = Long.MIN_VALUE;
    for (var chunk : store.range(RangeQuery.of(series.chunks())).run().pairs()) {
      var points = codec.decode(chunk);
      assertThat(points.after(bound).upTo(SeriesKeys.bound(chunk.key())).size())
          .as("points within the bounds")
          .isEqualTo(points.size());
      all = all.with(points);
      bound = SeriesKeys.bound(chunk.key());
    }
    all = all.with(codec.merge(store.range(RangeQuery.of(series.tails())).run().pairs()));
    var points = new TreeMap<Long, Double>();
    for (int i = 0; i < all.size(); i++) {
      points.put(all.time(i), all.value(i));
    }
    assertThat(points.size()).isEqualTo(all.size());
    return points;
  }
}
