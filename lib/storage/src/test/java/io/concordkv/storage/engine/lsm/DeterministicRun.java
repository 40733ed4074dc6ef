package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.lsm.DeterministicFilesProperty.History;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A deterministic engine on a machine of its own, with a history of changes.
abstract class DeterministicRun {
  static final String DIRECTORY = "engine";

  /// The state after a flush point: tables with their levels, and the hash of each file by id.
  record Files(List<String> layout, Map<Long, Integer> contents) {}

  final Simulation simulation;
  final Gen gen;
  final History history;
  LsmOptions options;
  SimEnv env;
  LsmEngine engine;

  DeterministicRun(long seed, LsmOptions options, History history) {
    this.history = history;
    this.options = options;
    simulation = new Simulation(seed);
    gen = new Gen(seed);
    env = simulation.env("n");
    engine = LsmEngine.openDeterministic(env, DIRECTORY, options);
  }

  void reopen() {
    env = simulation.env("n");
    engine = LsmEngine.openDeterministic(env, DIRECTORY, options);
  }

  /// Writes some changes, at most up to the next flush point.
  void write() {
    long from = engine.mark() + 1;
    long flushPoint = history.ends.ceiling(from);
    long to = Math.min(flushPoint, from + gen.below(20));
    history.write(engine, from, to);
    if (to == flushPoint) {
      engine.rotateMemtable(plan(history.ends.headSet(to).size()));
    }
  }

  /// For each third flush point, the ids that some files of the last intervals may have.
  private static ReclaimPlan plan(int interval) {
    var chance = new Gen(interval);
    var ids = new ArrayList<Long>();
    for (int i = 0; interval % 3 == 0 && i < 60; i++) {
      ids.add(
          (long) Math.max(0, interval - chance.below(8)) << 32
              | (long) chance.below(4) << 21
              | chance.below(4));
    }
    return new ReclaimPlan(ids.subList(0, ids.size() / 2), ids.subList(ids.size() / 2, ids.size()));
  }

  void rest() {
    simulation.runFor(Duration.ofNanos(gen.below(2_000_000)));
  }

  void die() {
    switch (gen.below(3)) {
      case 0 -> simulation.powerCut("n");
      case 1 -> simulation.disk("n").powerCutAtOperation(1 + gen.below(60));
      default -> simulation.kill("n");
    }
  }

  Files files() {
    var contents = new TreeMap<Long, Integer>();
    for (var table : engine.levels().all()) {
      var info = table.info();
      contents.put(info.id(), hash(TableFormat.path(DIRECTORY, info)));
      for (var use : info.values()) {
        contents.put(use.file(), hash(ValueFileFormat.path(DIRECTORY, use.file(), info.copies())));
      }
    }
    return new Files(engine.layout(), contents);
  }

  private int hash(String path) {
    return Arrays.hashCode(simulation.disk("n").content(path));
  }

  /// Compares the content after the last change.
  void checkContent() {
    simulation.disk("n").spare();
    var found = new TreeMap<Bytes, Bytes>();
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        found.put(cursor.key(), cursor.value());
      }
    }
    assertThat(found).isEqualTo(history.content);
    engine.close();
  }
}
