package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Result;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// An archived result lasts for its time, and not much longer. A split can copy the closed rows.

final class ResultArchiveProperty {
  private static final int IDS = 12;
  private static final long KEPT = 100;
  private static final int MAX_STEP = 10;

  /// @param seconds the clock when it was archived; -1: it is recent
  private record Stored(long sequence, long seconds) {}

  private final Engine engine =
      Engines.installed().open(new Simulation(1).env("n"), "redblack", "data", Map.of());
  private final Map<WriteId, Stored> model = new HashMap<>();
  private WriteResults results = new WriteResults();
  private long clock;
  private long split;
  private boolean hadSplit;
  private List<Bytes> closed = List.of();

  @Test
  void the_archive_follows_its_model() {
    Gen.check(100, gen -> new ResultArchiveProperty().run(gen));
  }

  private void run(Gen gen) {
    for (int index = 1; index <= 200; index++) {
      var batch = new WriteBatch();
      switch (gen.weighted(30, 60, 1, 4)) {
        case 0 -> write(new WriteId(0, gen.below(IDS)), index, batch);
        case 1 -> archive(gen.below(MAX_STEP), index - gen.below(10), batch);
        case 2 -> {
          hadSplit = true;
          split = split == 0 ? index : 0;
          closed = closedRows();
        }
        default -> {
          var before = results.archive();
          results = new WriteResults();
          try (var view = engine.view()) {
            results.read(view);
          }
          assertThat(results.archive()).isEqualTo(before);
        }
      }
      engine.write(batch);
      compare();
    }
    split = 0;
    for (int round = 0; round < 2; round++) {
      var batch = new WriteBatch();
      archive(KEPT, Long.MAX_VALUE, batch);
      engine.write(batch);
    }
    assertThat(rows(ResultArchive.ROWS)).isEmpty();
    assertThat(results.archive().bytes()).isZero();
  }

  private void write(WriteId id, long index, WriteBatch batch) {
    results.add(new WriteKey(id, index, 2, 0, null), new Result.PutDone(1, null), index, batch);
    model.put(id, new Stored(index, -1));
  }

  private void archive(long step, long upTo, WriteBatch batch) {
    clock += step;
    results.expire(new ArchiveResults(Math.max(0, upTo), true, clock, KEPT), split, batch);
    model.replaceAll((_, each) ->
        each.seconds < 0 && each.sequence <= upTo ? new Stored(each.sequence, clock) : each);
  }

  private List<Bytes> closedRows() {
    return rows(results.archive().closedRows(split));
  }

  private List<Bytes> rows(KeyRange range) {
    var rows = new ArrayList<Bytes>();
    try (var cursor = engine.scan(range, Order.ASCENDING)) {
      while (cursor.next()) {
        rows.add(cursor.key().plus(cursor.value()));
      }
    }
    return rows;
  }

  private void compare() {
    var load = results.prefetch(model.keySet(), engine);
    if (load != null) {
      load.get().run();
    }
    model.forEach((id, stored) -> {
      var found = results.find(id);
      long age = stored.seconds < 0 ? 0 : clock - stored.seconds;
      if (age < KEPT) {
        assertThat(found).extracting(WriteResult::sequence).isEqualTo(stored.sequence);
      } else if (age >= KEPT + KEPT / 4 && !hadSplit) {
        assertThat(found).isNull();
      }
    });
    if (split != 0) {
      assertThat(closedRows()).isEqualTo(closed);
    } else if (!hadSplit) {
      assertThat(results.archive().generations()).hasSizeLessThanOrEqualTo(6);
    }
  }
}
