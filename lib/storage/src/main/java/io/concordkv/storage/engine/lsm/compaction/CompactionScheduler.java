package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.lsm.level.FileIds;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.LiveTables;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.manifest.ManifestUpdates;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Schedules compactions: decides which ones run, and which one gets the next worker.
///
/// The problem: writers stop when level 0 is full. So a long merge of deep levels must not delay
/// flushes or compactions of level 0.
///
/// 1. The [CompactionPicker] proposes the most urgent compaction that does not conflict with the
///    running ones.
/// 2. Each compaction runs in steps of about 1 MiB. After each step the next one is chosen again,
///    level 0 first. During a flush one step fewer runs at a time (Balmau et al., SILK, ATC 2019).
/// 3. The result takes effect with a manifest edit; the input tables are then released.
/// 4. Damage in an input quarantines that table. Its compaction ends without effect, others go on.
///
/// A deterministic engine must not depend on the speed of workers. All compactions of a flush
/// interval start at its begin and take effect at its end, in the edit of the flush.
///
/// Invariants: running compactions never overlap in both keys and levels; at most `compactions`
/// steps run at a time; aborted compactions leave no files.
public final class CompactionScheduler {
  private static final Comparator<Compaction> BY_URGENCY =
      Comparator.comparing(job -> job.task.top() > 0);

  /// Limits for the tables in level 0, as multiples of `level0-tables`. Writers slow down from the
  /// first and stop at the second.
  private static final double CALM = 1.5;

  private static final int STOP = 3;

  /// The limit of compaction input for a flush interval, in memtables; one more merge may exceed
  /// it. A lower limit would let several levels fall behind, a higher one would delay the end of
  /// the interval.
  private static final int INTERVAL_MEMTABLES = 32;

  private final Env env;
  private final TableStore store;
  private final ManifestUpdates commits;
  private final LiveTables live;
  private final CompactionPicker picker;
  private final LsmOptions options;
  private final WriteThrottle throttle;
  private final Runnable whenOneEnded;

  /// In the order of their start.
  private final List<Compaction> running = new ArrayList<>();

  /// Running compactions that wait for their next step.
  private final List<Compaction> ready = new ArrayList<>();

  /// Finished compactions that wait for the end of the flush interval.
  private final List<Compaction> done = new ArrayList<>();

  /// The number of steps that are running on workers.
  private int steps;

  /// The number of compactions that have begun in this flush interval.
  private int jobs;

  /// The state of this engine's compaction slot, for which the engines of a node compete. The
  /// engine keeps the slot until no compaction has a step left.
  private enum Slot {
    NONE,
    REQUESTED,
    GRANTED
  }

  /// Whether this engine has a slot of the shared limit of writers, or waits for one.
  private Slot slot = Slot.NONE;

  /// The number of aborted compactions whose files still exist.
  private int deleting;

  /// The task that waits for the end of all steps and deletions, or null.
  private @Nullable Runnable whenIdle;

  /// The pressure of the levels below level 0, as of the last scheduling.
  private double pressureBelow;

  /// Whether a flush is running, which takes the place of one compaction.
  private boolean flushing;

  /// Damage outside of all input tables, so no table can be quarantined. No further compaction
  /// starts.
  private @Nullable CorruptionError damage;

  /// The running full compaction, or null.
  private @Nullable FullCompaction reclaim;

  public CompactionScheduler(
      Env env,
      TableStore store,
      ManifestUpdates commits,
      LiveTables live,
      LsmOptions options,
      WriteThrottle throttle,
      Runnable whenOneEnded) {
    this.env = env;
    this.store = store;
    this.commits = commits;
    this.live = live;
    this.options = options;
    this.throttle = throttle;
    this.picker = CompactionPicker.of(options);
    this.whenOneEnded = whenOneEnded;
  }

  /// The first known damage. A damaged table is quarantined: it stays in its level, so reads of its
  /// keys fail instead of returning older versions. Compactions that do not need it go on.
  public @Nullable CorruptionError damage() {
    for (int level = 0; damage == null && level < Levels.COUNT; level++) {
      for (var table : live.levels().level(level)) {
        var met = table.damage();
        if (met != null) {
          return told(met, level, table);
        }
      }
    }
    return damage;
  }

  private static CorruptionError told(CorruptionError met, int level, Table table) {
    var keys = table.span();
    return new CorruptionError(
        "%s. The table is set aside in level %d: of the keys from '%s' on%s only newer versions are read"
            .formatted(
                met.getMessage(),
                level,
                keys.from(),
                keys.to() == null ? "" : " and below '" + keys.to() + "'"));
  }

  private List<CompactionTask> quarantined() {
    var tasks = new ArrayList<CompactionTask>();
    for (int level = 0; level < Levels.COUNT; level++) {
      for (var table : live.levels().level(level)) {
        if (table.damage() != null) {
          var source = new CompactionTask.Source(level, List.of(table));
          tasks.add(new CompactionTask(List.of(source), level, false));
        }
      }
    }
    return tasks;
  }

  /// The bytes to rewrite, or else the bytes to delete: a close would leave those on the disk.
  public long debt() {
    long due = picker.debt(live.levels());
    long left = reclaim == null ? due : Math.max(due, reclaim.left(live.levels()));
    return left > 0 ? left : live.deletingBytes();
  }

  /// The pressure from 0 to 1 or more, where writers should stop.
  ///
  /// @param coming the number of tables that flushes are about to add to level 0
  public double pressure(double coming) {
    double tables = live.levels().level(0).size() + coming;
    for (var job : running) {
      tables -= job.task.top() == 0 ? job.progress() * fromLevel0(job.task) : 0;
    }
    int due = options.compaction().level0Tables();
    return Math.max((tables / due - CALM) / (STOP - CALM), pressureBelow);
  }

  /// Whether level 0 is full. Never in deterministic mode: there level 0 shrinks only at flush
  /// points, which follow from writes.
  public boolean stalled() {
    int most = STOP * options.compaction().level0Tables();
    return !store.ids().areDeterministic() && live.levels().level(0).size() >= most;
  }

  /// Whether level 0 stays full because a quarantined table blocks its compaction.
  public boolean blockedByDamage() {
    return stalled() && running.isEmpty() && damage() != null;
  }

  private static long fromLevel0(CompactionTask task) {
    return task.sources().stream().filter(source -> source.level() == 0).count();
  }

  /// The level for complete content from outside.
  public int bottom() {
    return picker.bottom();
  }

  public RunningCompactions running() {
    // The number of workers must not influence a deterministic engine.
    int most =
        store.ids().areDeterministic() ? Integer.MAX_VALUE : options.compaction().maxConcurrent();
    return new RunningCompactions(
        running.stream().map(job -> job.task).toList(), quarantined(), most);
  }

  /// Starts compactions that are due, except in deterministic mode, and runs the next steps.
  ///
  /// @param flushing whether a flush is in progress
  public void schedule(boolean flushing) {
    this.flushing = flushing;
    pressureBelow = picker.pressureBelow(live.levels());
    if (!store.ids().areDeterministic()) {
      for (var task = next(); task != null; task = next()) {
        begin(task);
      }
    }
    resume();
  }

  /// Adapts the sizes of the levels to memtables of `bytes`. Each merge of level 0 rewrites level
  /// 1, so that must shrink with the memtables.
  public void flushesHave(long bytes) {
    picker.scaleLevels((double) bytes / options.memtables().bytes());
  }

  /// Starts the compactions of a flush interval, in deterministic mode. They follow from the levels
  /// and the number of the interval.
  public void beginInterval() {
    if (!store.ids().areDeterministic()) {
      return;
    }
    if (reclaim != null || !quarantined().isEmpty()) {
      store.ids().diverge(env);
    }
    jobs = 0;
    picker.beginInterval(live.levels(), store.ids().interval());
    long left = INTERVAL_MEMTABLES * options.memtables().bytes();
    while (left > 0 && jobs + 1 < FileIds.MAX_JOBS) {
      var task = next();
      if (task == null) {
        return;
      }
      left -= task.moves() ? 0 : task.bytes();
      begin(task);
    }
  }

  /// Adds the merges of `plan` to the flush interval, as far as they fit beside the others.
  public void addToInterval(ReclaimPlan plan) {
    if (plan.equals(ReclaimPlan.NONE) || damage != null) {
      return;
    }
    if (!quarantined().isEmpty()) {
      store.ids().diverge(env);
    }
    var emptied = new TreeSet<>(plan.valueFiles());
    long left = ReclaimPlan.MEMTABLES * options.memtables().bytes();
    for (var task : plan.tasks(live.levels())) {
      if (left > 0 && jobs + 1 < FileIds.MAX_JOBS && running().admits(task)) {
        env.reached("lsm/reclaiming");
        left -= task.bytes();
        begin(task, use -> emptied.contains(use.file()), Long.MAX_VALUE);
      }
    }
  }

  private void begin(CompactionTask task) {
    var values = options.values();
    if (reclaim != null) {
      begin(task, values::hasGarbage, Long.MAX_VALUE);
    } else {
      // A table may refer to gigabytes of values, and the next flush waits for the merge.
      begin(
          task,
          values::isWasteful,
          store.ids().areDeterministic() ? options.memtables().bytes() : Long.MAX_VALUE);
    }
  }

  private void begin(CompactionTask task, Predicate<ValueFileUsage> wasteful, long valueBytes) {
    var levels = live.levels();
    var moved = task.movedValues(levels, wasteful, valueBytes);
    var job =
        new Compaction(
            store, store.ids().of(++jobs), task, levels, options.tables().bytes(), moved);
    running.add(job);
    if (task.moves()) {
      finished(job);
    } else {
      ready.add(job);
    }
  }

  private void finished(Compaction job) {
    if (store.ids().areDeterministic()) {
      done.add(job);
    } else {
      commit(job);
    }
  }

  /// The progress of the flush interval from 0 to 1, with a flush of `bytes` at `flushed`.
  public double intervalProgress(long bytes, double flushed) {
    double finished = bytes * flushed + running.stream().mapToLong(Compaction::doneBytes).sum();
    return finished / Math.max(1, bytes + intervalBytes());
  }

  /// The input of the merges that take effect with the next flush.
  public long intervalBytes() {
    return running.stream().mapToLong(job -> job.workBytes).sum();
  }

  /// Whether the flush interval can end, in deterministic mode.
  public boolean areDone() {
    return done.size() == running.size() || !store.ids().areDeterministic();
  }

  /// Ends the flush interval, in deterministic mode. Returns its compactions, which the caller
  /// makes effective.
  public List<Compaction> endInterval() {
    if (!store.ids().areDeterministic()) {
      return List.of();
    }
    Check.that(areDone(), "a flush interval ends when its compactions are done");
    var ended = List.copyOf(running);
    running.clear();
    done.clear();
    return ended;
  }

  private @Nullable CompactionTask next() {
    if (damage != null) {
      return null;
    }
    var task = picker.pick(live.levels(), running());
    if (task == null && reclaim != null) {
      task = reclaim.next(live.levels(), running(), store.ids().firstNew());
      reclaim = reclaim.isOver() ? null : reclaim;
    }
    return task;
  }

  /// Starts a full compaction with the next [#schedule].
  public void reclaim() {
    reclaim = new FullCompaction(options.values(), live.levels(), store.ids().firstNew());
  }

  /// Aborts all compactions before the content is replaced.
  public void abort() {
    reclaim = null;
    damage = null;
    abortRunning();
  }

  private void abortRunning() {
    running.forEach(job -> job.yieldAfterStep(true));
    running.clear();
    var waiting = Stream.concat(ready.stream(), done.stream()).toList();
    ready.clear();
    done.clear();
    waiting.forEach(job -> drop(job, null));
  }

  /// Runs `then` when no aborted compaction has a file left.
  public void whenIdle(Runnable then) {
    whenIdle = then;
    notifyIdle();
  }

  private void notifyIdle() {
    var then = whenIdle;
    if (then != null && steps == 0 && deleting == 0) {
      whenIdle = null;
      then.run();
    }
  }

  /// Aborts the compactions of the flush interval, in deterministic mode, so that it can end at
  /// once.
  public void abortInterval() {
    if (!areDone()) {
      store.ids().diverge(env);
      abortRunning();
    }
  }

  /// Leaves unfinished files. The next open removes them.
  public void close() {
    Stream.concat(ready.stream(), done.stream()).forEach(job -> live.release(job.levels));
    ready.clear();
    done.clear();
    resume();
  }

  private void resume() {
    if (slot == Slot.GRANTED && ready.isEmpty() && steps == 0) {
      slot = Slot.NONE;
      store.caches().compactions().release();
    } else if (slot == Slot.GRANTED) {
      runSteps();
    } else if (slot == Slot.NONE && !ready.isEmpty()) {
      slot = Slot.REQUESTED;
      store
          .caches()
          .compactions()
          .acquire(() -> {
            slot = Slot.GRANTED;
            resume();
          });
    }
  }

  private void runSteps() {
    ready.sort(BY_URGENCY);
    int most = Math.max(1, options.compaction().maxConcurrent() - (flushing ? 1 : 0));
    while (steps < most && !ready.isEmpty()) {
      step(ready.removeFirst());
    }
    boolean isContended = steps > most || !ready.isEmpty();
    running.forEach(job -> job.yieldAfterStep(isContended));
  }

  private void step(Compaction job) {
    steps++;
    live.runSteps(
        job::next,
        step -> {
          steps--;
          if (store.isClosed()) {
            live.release(job.levels);
          } else if (job.isOver()) {
            env.reached("lsm/compaction-without-room");
            drop(job, null);
            whenOneEnded.run();
          } else if (!running.contains(job) || step.damage() != null) {
            drop(job, step.damage());
            whenOneEnded.run();
          } else if (step.finished()) {
            finished(job);
            whenOneEnded.run();
          } else {
            // An interval may have many compactions. Those with open files end first.
            ready.add(store.ids().areDeterministic() ? 0 : ready.size(), job);
          }
          if (!store.isClosed()) {
            notifyIdle();
          }
          resume();
        });
  }

  /// Ends a compaction without effect, because of damage, a full disk or replaced content.
  private void drop(Compaction job, @Nullable CorruptionError met) {
    boolean wanted = running.remove(job);
    live.release(job.levels);
    deleting++;
    live.discard(
        job::abandon,
        () -> {
          deleting--;
          notifyIdle();
        });
    if (met != null || !wanted) {
      env.reached(wanted ? "lsm/compaction-damaged" : "lsm/compaction-in-vain");
    }
    if (wanted) {
      store.ids().diverge(env);
    }
    boolean known = job.task.inputs().stream().anyMatch(table -> table.damage() != null);
    damage = wanted && !known && met != null ? met : damage;
  }

  private void commit(Compaction job) {
    commits.submit(
        () -> {
          if (!running.contains(job)) {
            drop(job, null);
            return null;
          }
          return store.edit(false, ManifestEdit.SAME_MARK, job.task.inputs(), job.placed());
        },
        () -> {
          live.use(live.levels().with(job.task.inputs(), job.placed()));
          running.remove(job);
          recordEffect(job);
          whenOneEnded.run();
        });
  }

  public void recordEffect(Compaction job) {
    throttle.recordCompaction(job.task.moves() ? 0 : job.bytes());
    live.release(job.levels);
    env.reached(job.task.moves() ? "lsm/table-moved" : "lsm/compacted");
  }
}
