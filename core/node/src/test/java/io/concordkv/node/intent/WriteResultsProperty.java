package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Result;
import io.concordkv.node.command.ForgetResults;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The results of keyed writes equal a map after each step, also when they are read from their
/// rows.
final class WriteResultsProperty {
  private static final int SLOTS = 5;

  private record Stored(long index, long sequence, long revision) {}

  private final Engine engine =
      Engines.installed().open(new Simulation(1).env("n"), "redblack", "data", Map.of());
  private final Map<WriteId, Stored> model = new HashMap<>();
  private WriteResults results = new WriteResults();
  private long index = 1;
  private long gap;
  private long clusterGap;

  @Test
  void results_and_gaps_equal_their_model() {
    Gen.check(100, gen -> new WriteResultsProperty().run(gen));
  }

  private void run(Gen gen) {
    for (int step = 0; step < 80; step++) {
      index += gen.below(2);
      var batch = new WriteBatch();
      switch (gen.weighted(12, 4, 1, 1, 2)) {
        case 0 -> write(new WriteId(0, gen.below(SLOTS)), gen.below(4), step, batch);
        case 1 -> forget(new ForgetResults(gen.between(1, (int) index), gen.flag()), batch);
        case 2 -> {
          long at = gen.between(1, (int) index);
          results.markGap(at, batch);
          gap = Math.max(gap, at);
        }
        case 3 -> {
          results.markClusterGap(index, batch);
          clusterGap = index;
        }
        default -> restart();
      }
      engine.write(batch);
      compare();
    }
  }

  private void write(WriteId id, long sequence, long revision, WriteBatch batch) {
    var key = new WriteKey(id, sequence, 2, WriteKey.FIRST, null);
    if (results.refusal(key) == null) {
      results.add(key, new Result.PutDone(revision, null), index, batch);
      model.put(id, new Stored(index, sequence, revision));
    }
  }

  private void forget(ForgetResults command, WriteBatch batch) {
    results.expire(command, 0, batch);
    boolean dropped = model.values().removeIf(each -> each.index <= command.upTo());
    if (!command.early()) {
      gap = gap > command.upTo() ? gap : 0;
      clusterGap = clusterGap > command.upTo() ? clusterGap : 0;
    } else if (dropped) {
      gap = Math.max(gap, command.upTo());
    }
  }

  private void restart() {
    results = new WriteResults();
    try (var view = engine.view()) {
      results.read(view);
    }
  }

  private void compare() {
    for (int slot = 0; slot < SLOTS; slot++) {
      var id = new WriteId(0, slot);
      var known = model.get(id);
      var found = results.find(id);
      assertThat(
              found == null ? null : new Stored(found.index(), found.sequence(), found.revision()))
          .isEqualTo(known);
      for (long sequence = 0; sequence < 4; sequence++) {
        boolean copy = known != null && sequence <= known.sequence;
        assertThat(results.refusal(new WriteKey(id, sequence, 2, gap, null)))
            .isEqualTo(copy ? ErrorCode.ALREADY_COMMITTED : null);
        assertThat(results.refusal(new WriteKey(id, sequence, 2, gap - 1, null)))
            .isEqualTo(copy ? ErrorCode.ALREADY_COMMITTED : ErrorCode.OUTCOME_FORGOTTEN);
      }
    }
    assertThat(List.of(results.gap(), results.clusterGap())).containsExactly(gap, clusterGap);
    assertThat(results.memoryBytes()).isEqualTo(model.size() * WriteResult.BYTES);
    var indexes = model.values().stream().map(Stored::index).sorted().toList();
    for (int count = 1; count <= indexes.size() + 1; count++) {
      assertThat(results.indexOfOldest(count * WriteResult.BYTES))
          .isEqualTo(count > indexes.size() ? Long.MAX_VALUE : indexes.get(count - 1));
    }
    assertThat(results.oldest())
        .isEqualTo(
            Stream.concat(indexes.stream(), Stream.of(gap, clusterGap))
                .filter(each -> each > 0)
                .min(Long::compare)
                .orElse(0L));
  }
}
