package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.CompactionOptions;
import io.concordkv.storage.engine.lsm.options.TableOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Leveled compaction: each level is one sorted run, larger than the one above by a constant
/// factor. Reads look at few runs and little space is wasted, but data is rewritten several times
/// in each level (O'Neil et al., The log-structured merge-tree, 1996).
///
/// 1. Level 0 goes first once it has `level0-tables` tables, since each of them costs every read.
/// 2. Next is the level that exceeds its size limit most. Its tables are picked round-robin, so the
///    work spreads evenly over the keys.
/// 3. If nothing is due, a table with a high density of tombstones moves down, so that scans need
///    not skip them again and again.
final class LeveledPicker implements CompactionPicker {
  private static final int BOTTOM = 6;

  /// The tolerable debt, in multiples of the size of level 1.
  private static final int BEARABLE_DEBT = 16;

  /// The number of tables of a level to try before the next level.
  private static final int TRIES = 8;

  /// From the golden ratio: successive multiples are evenly distributed (Knuth, TAOCP 3, 6.4).
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  /// Level 1 may always have this part of its configured size.
  private static final int LEAST_LEVEL_1_SHARE = 32;

  private final CompactionOptions options;
  private final TableOptions tables;

  /// For each level, the last key of the table that was picked last.
  private final Bytes[] lastPicked = new Bytes[Levels.COUNT];

  /// The size from which level 1 is due in this flush interval.
  private double level1Bytes;

  /// The size of level 1, from which those of the deeper levels follow.
  private long baseBytes;

  LeveledPicker(CompactionOptions options, TableOptions tables) {
    baseBytes = options.level1Bytes();
    level1Bytes = baseBytes;
    this.options = options;
    this.tables = tables;
    Arrays.fill(lastPicked, Bytes.EMPTY);
  }

  /// Sets the rotation by the number of the interval, since replicas with equal levels can have
  /// different histories.
  @Override
  public void beginInterval(Levels levels, long interval) {
    for (int level = 1; level < Levels.COUNT; level++) {
      var tables = levels.level(level);
      int at = tables.isEmpty() ? 0 : (int) (((interval * SPREAD) >>> 33) % tables.size());
      lastPicked[level] = tables.isEmpty() ? Bytes.EMPTY : tables.get(at).info().largest();
    }
    level1Bytes = Math.min((double) baseBytes, cheapestLevel1(levels));
  }

  @Override
  public void scaleLevels(double factor) {
    baseBytes = Math.max(1, (long) (options.level1Bytes() * factor));
    level1Bytes = baseBytes;
  }

  /// Tables of level 0 are small if their values are separated, or if many shards share the memory.
  /// Each merge of `a` such bytes rewrites level 1, and each turnover of level 1 rewrites the `b`
  /// bytes of level 2. The sum is least if level 1 moves down at the root of `2ab`.
  private double cheapestLevel1(Levels levels) {
    var top = levels.level(0);
    if (top.isEmpty() || top.size() != options.level0Tables() - 1) {
      return Double.MAX_VALUE;
    }
    double coming = (double) Levels.bytes(top) / top.size() * options.level0Tables();
    double best =
        Math.max(
            StrictMath.sqrt(2 * coming * levels.bytes(2)),
            Math.max(4 * coming, (double) options.level1Bytes() / LEAST_LEVEL_1_SHARE));
    return Levels.bytes(levels.overlapping(1, Levels.hull(top))) < levels.bytes(1)
        ? Double.MAX_VALUE
        : best;
  }

  @Override
  public @Nullable CompactionTask pick(Levels levels, RunningCompactions running) {
    boolean firstIsDue = false;
    var first = running.idle(levels.level(0));
    if (first.size() >= options.level0Tables()) {
      var task = task(levels, 0, first);
      if (fits(task, running)) {
        return task;
      }
      firstIsDue = true;
    }
    var due = new boolean[Levels.COUNT];
    for (int tried = 0; tried < Levels.COUNT; tried++) {
      int level = mostUrgent(levels, running, due);
      if (level < 0) {
        break;
      }
      due[level] = true;
      // Level 0 waits for level 1, so level 1 starts nothing new.
      var task = level == 1 && firstIsDue ? null : next(levels, level, running);
      if (task != null) {
        return task;
      }
    }
    return firstIsDue ? null : denseTombstones(levels, running);
  }

  /// The table with dense tombstones to compact next, deepest level first. Level 0 is considered
  /// only if nothing else runs, since other work compacts it soon anyway.
  private @Nullable CompactionTask denseTombstones(Levels levels, RunningCompactions running) {
    for (int level = Levels.BOTTOM - 1; level >= 0; level--) {
      for (var table : levels.level(level)) {
        if (options.areTombstonesDense(List.of(table)) && !running.has(table)) {
          var upper = level == 0 ? levels.level(0) : List.of(table);
          var task = task(levels, level, upper);
          if ((level > 0 || running.tasks().isEmpty()) && fits(task, running)) {
            return task;
          }
        }
      }
    }
    return null;
  }

  @Override
  public long debt(Levels levels) {
    long debt = levels.level(0).size() > options.level0Tables() ? levels.bytes(0) : 0;
    for (int level = 1; level < Levels.BOTTOM; level++) {
      debt += Math.max(0, levels.bytes(level) - (long) limit(level));
    }
    return debt;
  }

  @Override
  public double pressureBelow(Levels levels) {
    double debt = 0;
    for (int level = 1; level < Levels.BOTTOM; level++) {
      debt += Math.max(0, levels.bytes(level) - limit(level));
    }
    return debt / (BEARABLE_DEBT * options.level1Bytes());
  }

  @Override
  public int bottom() {
    return BOTTOM;
  }

  /// The level that exceeds its limit most, except those in `tried`; -1 if none does.
  private int mostUrgent(Levels levels, RunningCompactions running, boolean[] tried) {
    int level = -1;
    double most = 1;
    for (int candidate = 1; candidate < Levels.BOTTOM; candidate++) {
      var idle = running.idle(levels.level(candidate));
      double pressure = Levels.bytes(idle) / (candidate == 1 ? level1Bytes : limit(candidate));
      if (!tried[candidate] && !idle.isEmpty() && pressure >= most) {
        level = candidate;
        most = Math.nextUp(pressure);
      }
    }
    return level;
  }

  private double limit(int level) {
    return baseBytes * StrictMath.pow(options.levelFactor(), level - 1);
  }

  private @Nullable CompactionTask next(Levels levels, int level, RunningCompactions running) {
    var all = levels.level(level);
    int at = Levels.firstStartingAtOrAbove(all, lastPicked[level].successor());
    for (int i = 0; i < Math.min(TRIES, all.size()); i++) {
      var table = all.get((at + i) % all.size());
      if (!running.has(table)) {
        var task = task(levels, level, List.of(table));
        if (fits(task, running)) {
          lastPicked[level] = table.info().largest();
          return task;
        }
      }
    }
    return null;
  }

  private static boolean fits(CompactionTask task, RunningCompactions running) {
    return running.admits(task) && task.inputs().stream().noneMatch(running::has);
  }

  private CompactionTask task(Levels levels, int level, List<Table> upper) {
    var hull = Levels.hull(upper);
    var lower = levels.overlapping(level + 1, hull);
    var sources = new ArrayList<CompactionTask.Source>();
    for (var table : upper) {
      sources.add(new CompactionTask.Source(level, List.of(table)));
    }
    if (!lower.isEmpty()) {
      sources.add(new CompactionTask.Source(level + 1, lower));
    }
    // Tombstones without data below must be rewritten: a moved table would keep them forever.
    boolean deletes = upper.getFirst().info().deletesRanges() || options.areTombstonesDense(upper);
    boolean idle = deletes && !levels.mayHaveBelow(level + 1, hull);
    boolean moves = sources.size() == 1 && !tables.repacksBelow(level) && !idle;
    return new CompactionTask(sources, level + 1, moves);
  }
}
