package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.lsm.compaction.CompactionTask.Source;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.CompactionOptions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Size-tiered compaction: runs of similar size are merged into a larger one. A pair is rewritten
/// about once for each size, but reads look at more runs, and more space holds old versions
/// (Jagadish et al., Incremental organization for data recording and warehousing, VLDB 1997; Dayan
/// and Idreos, Dostoevsky, SIGMOD 2018).
///
/// Each table of level 0 is a run, and so is each deeper level, the oldest at the bottom. The
/// output goes to the deepest level that its age allows, so levels between two runs are empty.
///
/// If nothing is due, a run with a high density of tombstones is merged with the next older one,
/// unless that one is much larger. So scans need not skip these tombstones again and again.
final class TieredPicker implements CompactionPicker {
  /// The largest size ratio of runs that count as similar.
  private static final double SIMILAR = 2;

  /// All runs are merged when the newer ones together exceed the oldest by this factor.
  private static final int MOST_SUPERSEDED = 2;

  /// The number of levels that stay free for the output of level 0.
  private static final int FREE = 2;

  /// The largest ratio of entries between the next older run and a run with dense tombstones that
  /// are merged.
  private static final int WORTH_MERGING = 10;

  private final CompactionOptions options;

  TieredPicker(CompactionOptions options) {
    this.options = options;
  }

  @Override
  public @Nullable CompactionTask pick(Levels levels, RunningCompactions running) {
    var task = sink(levels, running);
    task = task == null ? level0(levels, running, options.level0Tables()) : task;
    task = task == null ? deeper(levels, running) : task;
    return task == null && running.tasks().isEmpty() ? denseTombstones(levels, running) : task;
  }

  @Override
  public long debt(Levels levels) {
    var nothing = new RunningCompactions(List.of(), List.of(), 1);
    long debt = levels.level(0).size() > options.level0Tables() ? levels.bytes(0) : 0;
    var task = deeper(levels, nothing);
    return debt + (task == null ? 0 : task.bytes());
  }

  /// Always 0: a large merge delays writers only once no level is free for the output of level 0,
  /// and then level 0 itself shows the pressure.
  @Override
  public double pressureBelow(Levels levels) {
    return 0;
  }

  @Override
  public int bottom() {
    return Levels.BOTTOM;
  }

  /// Moves a run down over the empty levels below it.
  private static @Nullable CompactionTask sink(Levels levels, RunningCompactions running) {
    int target = Levels.BOTTOM;
    for (int level = Levels.BOTTOM; level > 0; level--) {
      boolean filled = !levels.level(level).isEmpty();
      if (filled && level < target) {
        var task = new CompactionTask(List.of(run(levels, level)), target, true);
        // A move is only a manifest edit, so no concurrency limit applies.
        if (running.tasks().stream().allMatch(task::isDisjoint)) {
          return task;
        }
      }
      if (filled || running.fills(level)) {
        target = level - 1;
      }
    }
    return null;
  }

  private static @Nullable CompactionTask level0(
      Levels levels, RunningCompactions running, int least) {
    var tables = running.idle(levels.level(0));
    if (tables.size() < least) {
      return null;
    }
    var sources = new ArrayList<Source>();
    long bytes = 0;
    for (var table : tables) {
      sources.add(new Source(0, List.of(table)));
      bytes += table.info().bytes();
    }
    int target = Levels.BOTTOM;
    for (int level = 1; level < Levels.COUNT; level++) {
      long below = levels.bytes(level);
      boolean filled = below > 0;
      if (filled || running.fills(level)) {
        // Level 1 must be included if it has data, since no level lies between. A small run costs
        // reads as much as a large one.
        if (filled && !running.fills(level) && (level == 1 || below * SIMILAR < bytes)) {
          sources.add(run(levels, level));
          bytes += below;
          target = level;
        } else {
          target = sources.getLast().level() > 0 ? sources.getLast().level() : level - 1;
          break;
        }
      }
    }
    if (target == 0) {
      return null;
    }
    var task = new CompactionTask(sources, target, false);
    return running.admits(task) && task.inputs().stream().noneMatch(running::has) ? task : null;
  }

  private static Source run(Levels levels, int level) {
    return new Source(level, levels.level(level));
  }

  /// The runs below level 0, newest first.
  private static List<Source> runs(Levels levels) {
    var runs = new ArrayList<Source>();
    for (int level = 1; level < Levels.COUNT; level++) {
      if (!levels.level(level).isEmpty()) {
        runs.add(run(levels, level));
      }
    }
    return runs;
  }

  private @Nullable CompactionTask denseTombstones(Levels levels, RunningCompactions running) {
    var runs = runs(levels);
    for (int at = runs.size() - 1; at >= 0; at--) {
      boolean last = at + 1 == runs.size();
      if (options.areTombstonesDense(runs.get(at).tables())
          && (last || entries(runs.get(at + 1)) <= WORTH_MERGING * entries(runs.get(at)))) {
        // The oldest run has no data below it: it is rewritten without its tombstones.
        var task = merge(runs.subList(at, last ? at + 1 : at + 2), running);
        if (task != null) {
          return task;
        }
      }
    }
    return options.areTombstonesDense(levels.level(0)) ? level0(levels, running, 1) : null;
  }

  private static long entries(Source run) {
    return run.tables().stream().mapToLong(table -> table.info().entries()).sum();
  }

  /// A merge of the newest runs of similar size, or one that is needed for space or free levels.
  private @Nullable CompactionTask deeper(Levels levels, RunningCompactions running) {
    var runs = runs(levels);
    for (int from = 0; from < runs.size(); from++) {
      int to = endOfSimilar(runs, from);
      var task = to - from >= options.tierRuns() ? merge(runs.subList(from, to), running) : null;
      if (task != null) {
        return task;
      }
    }
    if (runs.size() > 1) {
      long oldest = Levels.bytes(runs.getLast().tables());
      long newer = runs.stream().mapToLong(run -> Levels.bytes(run.tables())).sum() - oldest;
      if (newer > MOST_SUPERSEDED * oldest) {
        return merge(runs, running);
      }
      if (runs.size() > Levels.BOTTOM - FREE) {
        return merge(runs.subList(0, Math.min(runs.size(), options.tierRuns())), running);
      }
    }
    return null;
  }

  private static int endOfSimilar(List<Source> runs, int from) {
    long largest = 0;
    int to = from;
    for (; to < runs.size(); to++) {
      long bytes = Levels.bytes(runs.get(to).tables());
      if (to > from && bytes > SIMILAR * largest) {
        break;
      }
      largest = Math.max(largest, bytes);
    }
    return to;
  }

  private static @Nullable CompactionTask merge(List<Source> runs, RunningCompactions running) {
    var task = new CompactionTask(runs, runs.getLast().level(), false);
    return running.admits(task) ? task : null;
  }
}
