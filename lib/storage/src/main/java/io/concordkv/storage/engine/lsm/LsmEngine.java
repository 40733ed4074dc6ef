package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineMetrics;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.Scrub;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteAhead;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.budget.ResizableEngine;
import io.concordkv.storage.engine.ingest.IngestingEngine;
import io.concordkv.storage.engine.ingest.Intake;
import io.concordkv.storage.engine.lsm.compaction.Compaction;
import io.concordkv.storage.engine.lsm.compaction.CompactionScheduler;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.storage.engine.lsm.compaction.WriteThrottle;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.LiveTables;
import io.concordkv.storage.engine.lsm.level.TableCaches;
import io.concordkv.storage.engine.lsm.level.TableScrub;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestUpdates;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.transfer.FileReplacement;
import io.concordkv.storage.engine.lsm.transfer.FrozenFiles;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import io.concordkv.storage.engine.lsm.transfer.LsmReplacement;
import io.concordkv.storage.engine.lsm.transfer.TableIngestion;
import io.concordkv.storage.engine.run.TombstoneCache;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A log-structured merge-tree: an engine for more pairs than fit in memory.
///
/// The problem: random writes are slow on a disk, and a crash must never leave half a batch. So
/// files are written in order, never changed, and one log, the manifest, says which of them count.
///
/// 1. A write goes to the active memtable ([MemtableList]). The engine has no log of its own: after
///    a crash its owner repeats all writes after [#durableMark()].
/// 2. A full memtable is frozen, and a new one takes its place. Workers write the frozen one to a
///    table of level 0 ([MemtableFlush]).
/// 3. The table counts once a manifest edit that names it is durable ([ManifestUpdates]). The
///    memtable is then dropped.
/// 4. Workers merge tables into deeper levels, so that reads look at few of them and old versions
///    disappear ([CompactionScheduler]).
/// 5. A read asks memtables, then levels, newest first. A view holds both, so later steps never
///    change its content ([LsmView]).
/// 6. Each write has a delay that grows with the pending work ([WriteThrottle]).
///
/// Invariants:
///
/// - After a crash the content is that of the last durable flush, always between two batches.
/// - Newer versions of a key are never below older ones.
/// - A file is deleted only if neither the manifest nor a view refers to it.
/// - All state belongs to the event loop. Workers get immutable input, and their results are posted
///   to the loop.
public final class LsmEngine implements Engine, ResizableEngine, IngestingEngine {
  final Env env;
  final LsmOptions options;
  final TableStore store;
  private final Manifest manifest;
  final ManifestUpdates commits;
  final LiveTables live;
  final WriteThrottle throttle;
  final CompactionScheduler compactions;

  final MemtableList memtables;

  /// The number of batches that arrived while the engine was stalled.
  private long stalledWrites;

  /// The owner's log, which must be durable before a flush starts.
  private WriteAhead log = WriteAhead.NONE;

  /// The running flush, or null.
  private @Nullable MemtableFlush flush;

  final FlushWaiters whenDurable = new FlushWaiters();

  /// Whether a flush is requested, however small the memtable is.
  private boolean flushWanted;

  private final IntervalPace pace = new IntervalPace(this);
  private final IncomingContent incoming = new IncomingContent(this);

  LsmEngine(Env env, LsmOptions options, LsmRecovery found) {
    this.env = env;
    this.options = options;
    this.store = found.store();
    this.manifest = found.manifest();
    this.commits = new ManifestUpdates(env, manifest);
    this.throttle = new WriteThrottle(env.clock(), options.memtables().bytes());
    this.live = new LiveTables(env, store, found.levels());
    this.compactions =
        new CompactionScheduler(env, store, commits, live, options, throttle, this::schedule);
    this.memtables =
        new MemtableList(
            options.memtables(),
            store.ids().areDeterministic() ? TombstoneCache.ofReplica() : new TombstoneCache(),
            manifest.state(Manifest.MAIN_TREE).mark());
    compactions.beginInterval();
    schedule();
  }

  /// Opens or creates the engine in `directory`. Blocks.
  public static LsmEngine open(Env env, String directory, LsmOptions options) {
    return new LsmEngine(env, options, LsmRecovery.of(env, directory, options, false));
  }

  /// Opens or creates an engine whose files depend only on the writes, the options and the flush
  /// points, the calls of [#rotateMemtable()]. Replicas with the same input have the same files,
  /// byte for byte.
  ///
  /// A [#flush()], a [#sync()] with unsaved writes, replaced or ingested content, and damage end
  /// this: the files then differ ([#isDeterministic()] is false) until
  /// [#replaceWith(FileReplacement, Runnable)].
  public static LsmEngine openDeterministic(Env env, String directory, LsmOptions options) {
    return new LsmEngine(env, options, LsmRecovery.of(env, directory, options, true));
  }

  @Override
  public void write(WriteBatch batch) {
    Check.that(!store.isClosed(), "a closed engine is not written");
    Check.that(incoming.isIdle(), "no writes during a replacement or an ingestion");
    stalledWrites += stalled() ? 1 : 0;
    if (throttle.isPriceStale()) {
      double flushed = flush == null ? 0 : flush.progress();
      throttle.setPressure(
          Math.max(memtables.pressure(flushed), compactions.pressure(flushed)),
          pace.pressure(flush != null && flush.written ? 1 : flushed));
    }
    throttle.recordWrite(batch.bytes());
    memtables.write(batch);
    if (!store.ids().areDeterministic()) {
      boolean early = memtables.waiting() == 0 && env.fault("lsm/early-flush");
      if (memtables.isActiveFull() || early) {
        memtables.rotate();
        schedule();
      }
    }
  }

  /// Ends a flush interval, in deterministic mode only. The caller decides this by the writes
  /// alone, before they exceed the size of a memtable, and waits while the engine is [#stalled()].
  public void rotateMemtable() {
    rotateMemtable(ReclaimPlan.NONE);
  }

  /// [Ends a flush interval][#rotateMemtable()]. The merges of `plan` take effect with the flush of
  /// this memtable.
  public void rotateMemtable(ReclaimPlan plan) {
    Check.that(store.ids().areDeterministic(), "only a deterministic engine has flush intervals");
    Check.that(incoming.isIdle(), "no flush interval ends during a replacement or an ingestion");
    if (memtables.isDirty()) {
      memtables.rotate(plan);
      schedule();
    }
  }

  /// Whether the files equal those of other deterministic engines with the same input.
  public boolean isDeterministic() {
    return !incoming.isReplacing() && store.ids().areDeterministic() && !store.ids().haveDiverged();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return memtables.get(live.levels(), key);
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    return memtables.view(live.levels(), live::releaseFromAnyThread).scanAndClose(range, order);
  }

  @Override
  public View view() {
    return memtables.view(live.levels(), live::releaseFromAnyThread);
  }

  @Override
  public void follow(WriteAhead ahead) {
    log = ahead;
  }

  @Override
  public void flush() {
    flushWanted = true;
    schedule();
  }

  @Override
  public void sync() {
    Check.that(!store.isClosed(), "a closed engine is not synced");
    Check.that(!incoming.isReplacing(), "nothing is synced while a replacement takes over");
    commits.drain();
    if (memtables.isDirty()) {
      store.ids().diverge(env);
      memtables.rotate();
    }
    while (memtables.waiting() > 0) {
      var job = flush == null ? beginFlush() : flush;
      flush = job;
      job.runToEnd();
      compactions.abortInterval();
      commit(job);
      commits.drain();
    }
  }

  @Override
  public void reclaim() {
    Check.that(!store.isClosed(), "a closed engine gives nothing back");
    whenDurable(() -> {
      compactions.reclaim();
      schedule();
    });
  }

  @Override
  public Replacement replacement() {
    return new LsmReplacement(store, options.tables().bytes());
  }

  @Override
  public void replaceWith(Replacement replacement, long mark, Runnable done) {
    var tables = ((LsmReplacement) replacement).take();
    var placed =
        tables.stream().map(table -> new Levels.Placed(compactions.bottom(), table)).toList();
    incoming.replace(
        () -> {
          store.ids().diverge(env);
          return store.edit(true, mark, List.of(), placed);
        },
        placed,
        mark,
        done);
  }

  /// The durable content as files, for another replica. Only while [#isDeterministic()].
  public FrozenFiles frozenFiles() {
    Check.that(isDeterministic(), "only a deterministic engine sends files");
    return new FrozenFiles(store, live.levels(), durableMark(), live::releaseFromAnyThread);
  }

  /// New content, which a worker fills from [#frozenFiles()] of another engine, for
  /// [#replaceWith(FileReplacement, Runnable)].
  public FileReplacement fileReplacement() {
    return new FileReplacement(store, live.levels(), live::release);
  }

  /// Replaces the complete content by received files, durably and atomically. Afterwards the files
  /// are the same as those of the sender.
  public void replaceWith(FileReplacement replacement, Runnable done) {
    var placed = replacement.take();
    long next = replacement.nextFile();
    long mark = replacement.mark();
    incoming.replace(
        () -> {
          store.ids().adopt(env, next);
          return store.edit(true, next, mark, List.of(), placed);
        },
        placed,
        mark,
        () -> {
          replacement.release();
          done.run();
        });
  }

  @Override
  public Intake intake(FileSystem from, List<String> paths) {
    return new TableIngestion(store, options.tables().bytes(), from, paths);
  }

  @Override
  public void take(Intake copied, long mark, Runnable done) {
    incoming.take((TableIngestion) copied, mark, done);
  }

  @Override
  public long durableMark() {
    return memtables.durableMark();
  }

  @Override
  public long mark() {
    return memtables.mark();
  }

  @Override
  public boolean stalled() {
    return memtables.areFull() || compactions.stalled();
  }

  @Override
  public boolean standsStill() {
    return compactions.blockedByDamage();
  }

  @Override
  public long writeDelayNanos() {
    return throttle.delayNanos();
  }

  @Override
  public void limitBuffers(long bytes) {
    memtables.budget.limit(bytes);
    store.limitWriters(bytes);
    compactions.flushesHave(memtables.budget.memtableBytes());
  }

  @Override
  public boolean areBuffersFull() {
    return memtables.areFull();
  }

  @Override
  public void resizeCache(long bytes) {
    store.caches().blocks().resize(bytes);
  }

  @Override
  public long bufferedBytes() {
    return memtables.bytes();
  }

  @Override
  public long retainedBytes() {
    return memtables.budget.retainedBytes();
  }

  @Override
  public long cachedBytes() {
    return store.caches().blocks().bytes();
  }

  @Override
  public long count() {
    return memtables.count(live.levels());
  }

  @Override
  public EngineSizes sizes() {
    return live.levels().sizes(memtables.bytes(), manifest.bytes());
  }

  @Override
  public EngineMetrics metrics() {
    return store.metrics(
        EngineMetrics.of(this), compactions.debt(), stalledWrites, live.levels(), throttle.work());
  }

  /// Makes a checkpoint of all writes so far in the new directory `target`, in the background, then
  /// runs `done`. With a `base`, the name of an earlier checkpoint beside it, it contains only
  /// files that the base lacks. A file error goes to `refused`. A close may leave the checkpoint
  /// unfinished; then neither callback runs.
  public void checkpoint(
      String target, String base, Consumer<LsmCheckpoint> done, Consumer<FileException> refused) {
    whenDurable(() -> {
      env.reached("lsm/checkpoint");
      LsmCheckpoint.start(store, live, target, base, durableMark(), done, refused);
    });
  }

  /// Runs `then` once all writes so far are in tables. In deterministic mode this waits for the
  /// next flush point, which the caller sets.
  public void whenDurable(Runnable then) {
    whenDurable.add(memtables.sequence(), then);
    if (!store.ids().areDeterministic()) {
      flush();
    }
    if (memtables.areFlushed()) {
      whenDurable.tell(memtables.sequence());
    }
  }

  @Override
  public void checkpoint(String directory, Runnable done, Consumer<FileException> refused) {
    checkpoint(directory, "", _ -> done.run(), refused);
  }

  @Override
  public List<Long> files() {
    return live.levels().files();
  }

  /// The tables with their levels. Different contents have different layouts.
  public List<String> layout() {
    return live.levels().layout();
  }

  @Override
  public @Nullable Scrub scrub(long file) {
    return TableScrub.of(file, store, live.levels(), live::release);
  }

  @Override
  public @Nullable CorruptionError damage() {
    return compactions.damage();
  }

  @Override
  public void close() {
    if (!store.isClosed()) {
      store.close();
      commits.close();
      compactions.close();
      live.release(live.levels());
    }
  }

  public IntervalPace pace() {
    return pace;
  }

  /// The caches of this engine, for other engines of the same process.
  public TableCaches caches() {
    return store.caches();
  }

  Levels levels() {
    return live.levels();
  }

  /// Starts all background work that is due.
  void schedule() {
    if (store.isClosed() || incoming.isReplacing()) {
      return;
    }
    if (flushWanted && !memtables.areFull()) {
      flushWanted = false;
      if (memtables.isDirty()) {
        store.ids().diverge(env);
        memtables.rotate();
      }
    }
    flush = flush != null && flush.isOver() ? null : flush;
    if (flush == null && memtables.waiting() > 0) {
      var job = beginFlush();
      flush = job;
      log.await(() -> live.runFlush(job::next, this::wrote));
    } else if (flush != null && flush.written && !flush.settled && compactions.areDone()) {
      commit(flush);
    }
    compactions.schedule(flush != null);
  }

  void abortFlush() {
    if (flush != null) {
      flush.abort(live);
    }
    flush = null;
  }

  private MemtableFlush beginFlush() {
    compactions.addToInterval(memtables.takePlan());
    return new MemtableFlush(store, memtables.oldest());
  }

  private void wrote(MemtableFlush job) {
    if (store.isClosed() || job.settled) {
      return;
    }
    if (job != flush) {
      job.settled = true;
      live.discard(job::abandon);
      return;
    }
    job.written = !job.isOver();
    if (job.isOver()) {
      env.reached("lsm/flush-without-room");
    }
    schedule();
  }

  /// Commits a flush. In deterministic mode the compactions of the interval take effect in the same
  /// edit.
  private void commit(MemtableFlush job) {
    job.settled = true;
    var ended = new ArrayList<Compaction>();
    var removed = new ArrayList<Table>();
    var placed = new ArrayList<Levels.Placed>();
    commits.submit(
        () -> {
          if (job != flush) {
            live.discard(job::abandon);
            return null;
          }
          ended.addAll(compactions.endInterval());
          ended.forEach(each -> removed.addAll(each.task.inputs()));
          ended.forEach(each -> placed.addAll(each.placed()));
          job.tables().forEach(table -> placed.add(new Levels.Placed(0, table)));
          return store.edit(false, job.memtable.mark(), removed, placed);
        },
        () -> {
          live.use(live.levels().with(removed, placed));
          ended.forEach(compactions::recordEffect);
          store.ids().endInterval();
          compactions.beginInterval();
          long flushedTo = memtables.flushed();
          env.reached("lsm/flushed");
          flush = flush == job ? null : flush;
          throttle.recordFlush(job.bytes());
          job.release();
          whenDurable.tell(flushedTo);
          schedule();
        });
  }
}
