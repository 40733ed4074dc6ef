package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Engines on several machines get the same changes and the same flush points. Batches, worker
/// speed, thread count, caches and crashes differ. After each flush point all files are equal, byte
/// for byte.
@Tag("heavy")
final class DeterministicFilesProperty {
  private static final int REPLICAS = 3;
  private static final int CHANGES = 1500;
  private static final int SEEDS = Repetitions.of(1, 4);

  static List<String> settings() {
    return List.of(
        TinyOptions.PLAIN_SETTINGS,
        TinyOptions.COMPRESSED_SETTINGS,
        TinyOptions.TIERED_SETTINGS,
        TinyOptions.SEPARATED_SETTINGS,
        TinyOptions.SEPARATED_TIERED_SETTINGS);
  }

  @ParameterizedTest
  @MethodSource("settings")
  void replicas_have_the_same_files_after_each_bar(String settings) {
    compareReplicas(settings, 1);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("settings")
  void replicas_have_the_same_files_with_more_seeds(String settings) {
    compareReplicas(settings, SEEDS);
  }

  private void compareReplicas(String settings, int seeds) {
    for (long seed = 1; seed <= seeds; seed++) {
      var history = new History(seed);
      var flushPoints = new TreeMap<Long, DeterministicRun.Files>();
      int compared = 0;
      for (int replica = 0; replica < REPLICAS; replica++) {
        var run = new Replica(seed * REPLICAS + replica, settings, history);
        run.play();
        assertThat(run.simulation.marks()).contains("lsm/reclaiming");
        for (var flushPoint : run.flushPoints.entrySet()) {
          var others = flushPoints.putIfAbsent(flushPoint.getKey(), flushPoint.getValue());
          compared += others == null ? 0 : 1;
          assertThat(flushPoint.getValue())
              .as("seed %d, replica %d, after flush point %d", seed, replica, flushPoint.getKey())
              .isEqualTo(others == null ? flushPoint.getValue() : others);
        }
      }
      assertThat(compared).isGreaterThan(history.ends.size());
    }
  }

  @Test
  void files_of_a_standalone_engine_are_not_deterministic() {
    var env = new Simulation(1).env("n");
    try (var alone = LsmEngine.open(env, DeterministicRun.DIRECTORY, TinyOptions.PLAIN)) {
      alone.put(Bytes.of("a"), Bytes.of("1"));
      alone.sync();
    }
    try (var engine =
        LsmEngine.openDeterministic(env, DeterministicRun.DIRECTORY, TinyOptions.PLAIN)) {
      assertThat(engine.isDeterministic()).isFalse();
      assertThat(engine.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
    }
  }

  @Test
  void a_flush_of_ones_own_leaves_the_step_for_good() {
    var env = new Simulation(1).env("n");
    try (var engine =
        LsmEngine.openDeterministic(env, DeterministicRun.DIRECTORY, TinyOptions.PLAIN)) {
      engine.put(Bytes.of("a"), Bytes.of("1"));
      engine.rotateMemtable();
      assertThat(engine.isDeterministic()).isTrue();
      engine.put(Bytes.of("a"), Bytes.of("2"));
      engine.sync();
      assertThat(engine.isDeterministic()).isFalse();
    }
    try (var again =
        LsmEngine.openDeterministic(env, DeterministicRun.DIRECTORY, TinyOptions.PLAIN)) {
      assertThat(again.isDeterministic()).isFalse();
      assertThat(again.get(Bytes.of("a"))).isEqualTo(Bytes.of("2"));
    }
  }

  /// Changes, each with its own mark, and the flush points between them.
  static final class History {
    final List<WriteBatch> changes = new ArrayList<>();
    final TreeSet<Long> ends = new TreeSet<>();
    final TreeMap<Bytes, Bytes> content = new TreeMap<>();

    History(long seed) {
      var gen = new Gen(seed);
      long bytes = 0;
      for (int mark = 1; mark <= CHANGES; mark++) {
        var batch = new WriteBatch();
        for (int i = gen.between(1, 4); i > 0; i--) {
          change(batch, gen);
        }
        changes.add(batch);
        bytes += batch.bytes();
        if (bytes > 1500 || gen.oneIn(40)) {
          ends.add((long) mark);
          bytes = 0;
        }
      }
      ends.add((long) CHANGES);
    }

    private void change(WriteBatch batch, Gen gen) {
      var key = Bytes.of("key-%03d".formatted(gen.below(300)));
      switch (gen.weighted(60, 20, 2)) {
        case 0 -> {
          var value = gen.bytes(60);
          batch.put(key, value);
          content.put(key, value);
        }
        case 1 -> {
          batch.delete(key);
          content.remove(key);
        }
        default -> {
          var range = new KeyRange(key, Bytes.of("key-%03d".formatted(gen.below(300))));
          batch.deleteRange(range);
          content.keySet().removeIf(range::contains);
        }
      }
    }

    void write(LsmEngine engine, long from, long to) {
      var batch = new WriteBatch();
      for (long mark = from; mark <= to; mark++) {
        for (var change : changes.get((int) mark - 1).changes()) {
          switch (change) {
            case WriteBatch.Change.Put(var key, var value) -> batch.put(key, value);
            case WriteBatch.Change.Delete(var key) -> batch.delete(key);
            case WriteBatch.Change.DeleteRange(var range) -> batch.deleteRange(range);
          }
        }
      }
      engine.write(batch.mark(to));
    }
  }

  private static final class Replica extends DeterministicRun {
    final TreeMap<Long, Files> flushPoints = new TreeMap<>();

    Replica(long seed, String settings, History history) {
      super(seed, options(new Gen(seed), settings), history);
    }

    /// Varies the options that may differ between machines.
    private static LsmOptions options(Gen gen, String settings) {
      var given = TinyOptions.map(settings);
      given.put("compactions", "" + gen.between(1, 4));
      given.put("block-cache-bytes", "" + gen.oneOf(0, 4096, 1 << 20));
      given.put("memtable", gen.oneIn(2) ? "packed" : "skiplist");
      return LsmOptions.of(given);
    }

    void play() {
      long end = history.changes.size();
      while (engine.durableMark() < end) {
        try {
          if (gen.oneIn(60)) {
            die();
          } else if (engine.mark() < end && !engine.stalled()) {
            write();
          }
          rest();
        } catch (PowerCut _) {
          // An expected power cut.
        }
        if (!env.alive()) {
          simulation.disk("n").spare();
          reopen();
        }
        assertThat(engine.isDeterministic()).isTrue();
        if (env.alive() && !flushPoints.containsKey(engine.durableMark())) {
          flushPoints.put(engine.durableMark(), files());
        }
      }
      checkContent();
    }
  }
}
