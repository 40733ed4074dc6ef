package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers;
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
import io.concordkv.storage.engine.bplustree.page.PairLimits;
import io.concordkv.storage.engine.budget.ResizableEngine;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableBudget;
import io.concordkv.storage.engine.run.TombstoneCache;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An engine that keeps its pairs in a B+Tree on disk.
///
/// 1. A write goes to a delta in memory, so it writes no page. The owner's log keeps it durable.
/// 2. When the delta is full, or on [#flush()], a new delta takes its place.
/// 3. Workers merge the old delta into the tree ([TreeCheckpoint]); changed pages go to free space.
/// 4. One write of the file header switches to the new root.
///
/// Pages of the current tree are never overwritten, so a crash leaves the last durable checkpoint,
/// which lies between two batches. Opening reads only the header and the map of used units. A view
/// holds a tree and its deltas. The event loop owns all state; workers get immutable data.
public final class BPlusTreeEngine implements Engine, ResizableEngine {
  private static final int GENERATION_GAP = 1 << 16;

  private final Env env;
  private final String directory;
  private final BPlusTreeOptions options;
  private final AtomicLong nextFile;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final ArrayDeque<Waiting> whenDurable = new ArrayDeque<>();
  private final TreeReclaimer reclaimer;
  private final MemtableBudget budget;

  /// A worker reads it for the file of a replacement.
  private volatile long cacheBytes;

  /// The tree of the last checkpoint. Later writes are in the deltas.
  private CheckpointTree tree;

  /// The newest first; only that one receives writes.
  private Memtable[] deltas = {};

  /// The sequence number of the last write.
  private long sequence;

  /// The mark of the last write.
  private long mark;

  /// The mark of the last checkpoint.
  private long durableMark;

  /// The sequence number of the last write in that checkpoint.
  private long durableSequence;

  /// The generation of the next checkpoint. A number is used once, even if its checkpoint fails.
  private long nextGeneration;

  /// The running checkpoint, or null.
  private @Nullable TreeCheckpoint checkpoint;

  /// The damage that has stopped the checkpoints, or null.
  private @Nullable CorruptionError damage;

  /// The owner's log, which must be durable before a checkpoint starts.
  private WriteAhead log = WriteAhead.NONE;

  /// Whether a checkpoint is requested, however small the deltas are.
  private boolean flushWanted;

  /// Whether a replacement is being installed. No write is allowed meanwhile.
  private boolean replacing;

  private final ShrinkPolicy shrinkPolicy = new ShrinkPolicy();
  private final TreeCounters counters = new TreeCounters();
  private final TombstoneCache tombstones = new TombstoneCache();

  /// A callback that runs once the first `sequence` batches are durable.
  private record Waiting(long sequence, Runnable then) {}

  private BPlusTreeEngine(
      Env env, String directory, BPlusTreeOptions options, TreeFile file, long nextFile) {
    this.env = env;
    this.directory = directory;
    this.options = options;
    this.nextFile = new AtomicLong(nextFile);
    reclaimer = new TreeReclaimer(env, closed::get, this::resumeShrinking);
    budget = new MemtableBudget(options.deltaBytes());
    cacheBytes = options.cacheBytes();
    use(file);
    schedule();
  }

  /// Opens or creates the engine in `directory`. Blocks.
  public static BPlusTreeEngine open(Env env, String directory, BPlusTreeOptions options) {
    var files = env.files();
    files.createDirectories(directory);
    long next = TreeDirectory.remove(files, directory);
    long newest = TreeDirectory.newest(files, directory);
    TreeFile file;
    if (newest < 0) {
      file = TreeLoader.empty(files, directory, next++, options);
    } else {
      // The process that renamed the file may have ended before the name was durable.
      files.syncDirectory(directory);
      file = TreeFile.open(files, directory, newest, options);
    }
    TreeDirectory.removeOlder(files, directory, file.number);
    return new BPlusTreeEngine(env, directory, options, file, next);
  }

  /// Removes all files of an engine from `directory`, damaged or not. After an interruption the
  /// remaining files are not accepted as a complete engine.
  public static void discard(FileSystem files, String directory) {
    TreeDirectory.discard(files, directory);
  }

  @Override
  public void write(WriteBatch batch) {
    Check.that(!closed.get(), "the engine is closed: it takes no writes");
    Check.that(!replacing, "no writes while a replacement is installed");
    var expanded = batch.computedPairs().isEmpty() ? batch : batch.copy();
    PairLimits.check(batch.bytes(), expanded.changes());
    counters.add(batch, stalled());
    tombstones.write(batch);
    var active = deltas[0];
    sequence = active.write(expanded, sequence + 1);
    mark = active.mark();
    boolean early = deltas.length == 1 && env.fault("bplustree/early-checkpoint");
    if (active.isFull(budget.memtableBytes()) || early) {
      switchDelta();
      schedule();
    }
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return TreeView.get(deltas, deltas[0].ranges(), sequence, tree, key);
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    return newView().scanAndClose(range, order);
  }

  @Override
  public View view() {
    return newView();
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
  public void reclaim() {
    shrinkPolicy.request();
    flush();
  }

  @Override
  public void sync() {
    Check.that(!closed.get(), "the engine is closed: it cannot sync");
    Check.that(!replacing, "no sync while a replacement is installed");
    dropFailedCheckpoint();
    while (isDirty() || deltas.length > 1) {
      if (checkpoint == null && isDirty()) {
        switchDelta();
      }
      runNow(checkpoint == null ? begin(TreeCheckpoint.NO_MOVE) : checkpoint);
    }
  }

  @Override
  public void checkpoint(String target, Runnable done, Consumer<FileException> refused) {
    whenDurable.add(
        new Waiting(
            sequence,
            () -> {
              var copy =
                  new TreeCopy(tree.retain(), env.files(), target, options.withCacheBytes(0));
              copy.run(env, closed::get, end -> copied(copy, end, done, refused));
            }));
    flush();
    notifyDurable();
  }

  @Override
  public Replacement replacement() {
    long number = nextFile.getAndIncrement();
    return new TreeReplacement(
        () -> new TreeLoader(env.files(), directory, number, options.withCacheBytes(cacheBytes)),
        closed::get);
  }

  @Override
  public void replaceWith(Replacement replacement, long mark, Runnable done) {
    Check.that(!replacing, "another replacement is being installed");
    var loader = ((TreeReplacement) replacement).take();
    replacing = true;
    // The checkpoint belongs to the old content.
    if (checkpoint != null) {
      checkpoint.cancel();
      checkpoint = null;
    }
    damage = null;
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            () -> loader.publish(mark),
            env.loop(),
            file -> {
              if (closed.get()) {
                file.close();
                return;
              }
              var old = tree;
              use(file);
              old.file.forget();
              reclaimer.release(old);
              replacing = false;
              env.reached("bplustree/replaced");
              notifyDurable();
              done.run();
              schedule();
            });
  }

  @Override
  public long durableMark() {
    return durableMark;
  }

  @Override
  public long mark() {
    return mark;
  }

  @Override
  public boolean stalled() {
    return deltas.length - 1 >= options.maxDeltas() || budget.isExhausted(deltas) || damage != null;
  }

  @Override
  public long count() {
    long count = tree.head.count();
    for (var delta : deltas) {
      count += 2 * delta.live() - delta.keys();
    }
    return Math.max(0, count);
  }

  @Override
  public EngineSizes sizes() {
    long memory = tree.file.space.memoryBytes() + bufferedBytes();
    long live = tree.file.space.takenUnits() * tree.file.unitBytes;
    return new EngineSizes(memory, tree.file.bytes(), live);
  }

  @Override
  public EngineMetrics metrics() {
    long debt = Arrays.stream(deltas).skip(1).mapToLong(Memtable::bytes).sum();
    var sizes = sizes();
    if (shrinkPolicy.isDue() || checkpoint != null) {
      debt += 1 + sizes.disk() - sizes.live();
    }
    return counters.metrics(this, tree.file, debt);
  }

  @Override
  public List<Long> files() {
    return List.of(tree.file.number);
  }

  @Override
  public @Nullable Scrub scrub(long file) {
    return file == tree.file.number ? new TreeScrub(tree, reclaimer::releaseFromAnyThread) : null;
  }

  @Override
  public @Nullable CorruptionError damage() {
    return damage;
  }

  /// Reads the complete tree and checks its structure. A broken invariant is an
  /// [io.concordkv.base.InvariantError], damage a [CorruptionError]. Blocks. Returns the bytes of
  /// the file that its pages use.
  public long validate() {
    return (long) TreeCheck.check(tree, options) * tree.file.unitBytes;
  }

  @Override
  public void limitBuffers(long bytes) {
    budget.limit(bytes);
  }

  @Override
  public boolean areBuffersFull() {
    return stalled();
  }

  @Override
  public void resizeCache(long bytes) {
    cacheBytes = bytes;
    tree.file.resizeCache(bytes);
  }

  @Override
  public long bufferedBytes() {
    return Memtable.bytesOf(deltas);
  }

  @Override
  public long retainedBytes() {
    return budget.retainedBytes();
  }

  @Override
  public long cachedBytes() {
    return tree.file.cachedBytes();
  }

  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      tree.file.stop();
      reclaimer.release(tree);
    }
  }

  /// Starts the next background task if one is due.
  private void schedule() {
    dropFailedCheckpoint();
    if (closed.get() || replacing || damage != null || checkpoint != null) {
      return;
    }
    if (flushWanted) {
      flushWanted = false;
      if (isDirty()) {
        switchDelta();
      }
    }
    if (deltas.length > 1) {
      var job = begin(TreeCheckpoint.NO_MOVE);
      log.await(() -> run(job));
      return;
    }
    switch (shrinkPolicy.next(tree.file.space)) {
      case MOVE -> run(begin(tree.file.space.takenUnits()));
      case CUT -> run(begin(TreeCheckpoint.NO_MOVE));
      case NONE -> {}
    }
  }

  private TreeCheckpoint begin(long moveFrom) {
    var waiting = List.of(deltas).subList(1, deltas.length);
    long reached = waiting.isEmpty() ? durableMark : waiting.getFirst().mark();
    var next =
        new TreeCheckpoint(
            tree, options, nextGeneration++, List.copyOf(waiting), reached, moveFrom);
    checkpoint = next;
    return next;
  }

  private void run(TreeCheckpoint job) {
    env.workers()
        .runSteps(Workers.Lane.BACKGROUND, job::next, env.loop(), step -> ended(job, step));
  }

  private void ended(TreeCheckpoint job, TreeCheckpoint.Step step) {
    if (job.settled) {
      return;
    }
    if (closed.get() || job != checkpoint) {
      job.settled = true;
      reclaimer.release(job.tree);
    } else if (job.hasFailed()) {
      schedule();
    } else if (step.damage() != null) {
      fail(job, step.damage());
    } else {
      finish(job);
    }
  }

  /// Drops a checkpoint that found the disk full. The next one merges the same deltas and newer
  /// ones.
  private void dropFailedCheckpoint() {
    if (checkpoint != null && checkpoint.hasFailed()) {
      env.reached("bplustree/checkpoint-without-room");
      checkpoint.settled = true;
      reclaimer.release(checkpoint.tree);
      checkpoint = null;
    }
  }

  private void runNow(TreeCheckpoint job) {
    var step = job.step();
    while (!step.finished() && step.damage() == null) {
      step = job.step();
    }
    if (step.damage() != null) {
      fail(job, step.damage());
      throw step.damage();
    }
    finish(job);
  }

  private void fail(TreeCheckpoint job, CorruptionError met) {
    job.settled = true;
    checkpoint = null;
    damage = met;
    reclaimer.release(job.tree);
  }

  private void finish(TreeCheckpoint job) {
    checkpoint = null;
    var old = tree;
    tree = new CheckpointTree(old.file, job.head());
    deltas = Arrays.copyOf(deltas, deltas.length - job.deltas.size());
    job.deltas.forEach(budget::retire);
    durableMark = tree.head.mark();
    counters.wrote(job.written());
    if (!job.deltas.isEmpty()) {
      durableSequence = job.deltas.getFirst().sequence();
    }
    old.file.space.retire(old.head.generation(), job.dead);
    reclaimer.release(job.tree);
    job.settle();
    reclaimer.release(old);
    env.reached("bplustree/checkpoint");
    notifyDurable();
    schedule();
  }

  private void copied(
      TreeCopy copy, TreeCopy.Step end, Runnable done, Consumer<FileException> refused) {
    reclaimer.release(copy.tree);
    if (end.finished()) {
      done.run();
    } else if (end.refused() != null) {
      refused.accept(end.refused());
    } else if (copy.tree.file == tree.file) {
      damage = end.damage();
    }
  }

  private void notifyDurable() {
    while (!whenDurable.isEmpty() && whenDurable.element().sequence <= durableSequence) {
      whenDurable.remove().then.run();
    }
  }

  private boolean isDirty() {
    long before = deltas.length > 1 ? deltas[1].mark() : durableMark;
    return !deltas[0].isEmpty() || deltas[0].mark() != before;
  }

  private Memtable newDelta() {
    return new Memtable(options.memtable(), mark, sequence, budget.memtableBytes());
  }

  private void switchDelta() {
    deltas = newDelta().ahead(deltas);
  }

  private TreeView newView() {
    return new TreeView(
        deltas, sequence, tree, reclaimer::releaseFromAnyThread, tombstones.snapshot());
  }

  /// Switches to the content of `file`.
  private void use(TreeFile file) {
    var head = file.head();
    tree = new CheckpointTree(file, head);
    // Pages of a checkpoint that a crash interrupted must never match a later generation.
    int gap = env.random("bplustree/generation/" + directory).nextInt(GENERATION_GAP);
    nextGeneration = head.generation() + 1 + gap;
    mark = head.mark();
    durableMark = mark;
    durableSequence = sequence;
    file.resizeCache(cacheBytes);
    Arrays.stream(deltas).forEach(budget::retire);
    deltas = new Memtable[] {newDelta()};
    tombstones.clear();
  }

  /// Continues to shrink the file if that has waited for readers.
  private void resumeShrinking() {
    if (checkpoint == null && shrinkPolicy.resume(tree.file.space)) {
      schedule();
    }
  }
}
