package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.MergingIterator;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Merges deltas into the tree, in steps.
///
/// It walks the old tree from left to right together with the changes. Unchanged subtrees are
/// attached by reference; changed leaves and the pages above them are written to new places. The
/// leaves of a deleted range are read one by one, to free their large values. Finally one write of
/// the file header switches to the new root. Workers run the steps, or the loop if it must not wait
/// for a worker; a lock admits one of them at a time.
final class TreeCheckpoint {
  /// The first unit from which pages are moved; this value moves none.
  static final long NO_MOVE = Long.MAX_VALUE;

  private static final int STEP_BYTES = 1 << 20;
  private static final int STEP_PAGES = 512;

  private static final TreePage EMPTY_LEAF =
      new TreePage(new byte[PageFormat.HEADER_BYTES], PageFormat.NOWHERE);

  /// Whether the loop has processed the result.
  boolean settled;

  final CheckpointTree tree;

  /// The merged deltas: the oldest ones of the engine, newest first.
  List<Memtable> deltas;

  final FreedPages dead = new FreedPages();
  private final ReentrantLock lock = new ReentrantLock();
  private final long mark;
  private final long moveFrom;

  /// The changes of the deltas that are not merged yet.
  private MergingIterator changes;

  /// The ranges in which the pairs of the old tree are dropped.
  private final DeletedRanges deleted;

  private final PageWriter writer;
  private final TreeBuilder builder;
  private final ArrayDeque<Branch> path = new ArrayDeque<>();

  /// The stage that the next step continues.
  private Stage stage = Stage.BEGIN;

  /// The old leaf that is being merged, or null between leaves.
  private @Nullable TreePage leaf;

  /// The next key-value pair of that leaf.
  private int leafIndex;

  /// The upper bound of that leaf, or null if it has none.
  private @Nullable Bytes leafEnd;

  /// Whether that leaf is rewritten to shorten the file.
  private boolean leafMoves;

  /// The number of pages that the current step has visited.
  private long steps;

  /// The root of the new tree, once the merge is complete.
  private TreeBuilder.Root root = TreeBuilder.Root.NONE;

  /// The header of the new tree, or null until it is built.
  private @Nullable TreeHeader head;

  /// Whether the checkpoint has failed or is abandoned.
  private volatile boolean over;

  /// Whether the loop has asked the worker to return after its step.
  private volatile boolean unwanted;

  private enum Stage {
    BEGIN,
    MERGE,
    SYNC,
    COMMIT,
    DONE
  }

  /// A branch page on the path to the current position.
  private static final class Branch {
    final TreePage page;
    final Bytes low;
    final @Nullable Bytes end;
    int child;

    Branch(TreePage page, Bytes low, @Nullable Bytes end) {
      this.page = page;
      this.low = low;
      this.end = end;
    }
  }

  /// The result of a step. Damage is a result here, because it must not stop the node.
  record Step(boolean finished, @Nullable CorruptionError damage) {}

  /// Retains `tree` until the engine releases it. `generation` is that of the new pages.
  TreeCheckpoint(
      CheckpointTree tree,
      BPlusTreeOptions options,
      long generation,
      List<Memtable> deltas,
      long mark,
      long moveFrom) {
    this.tree = tree.retain();
    this.deltas = deltas;
    this.mark = mark;
    this.moveFrom = moveFrom;
    writer = new PageWriter(tree.file, generation, true);
    builder = new TreeBuilder(writer, options, dead, tree.head.count(), tree.head.pairBytes());
    var runs = new ArrayList<SortedRun>();
    var ranges = new ArrayList<KeyRange>();
    for (var delta : deltas) {
      runs.add(delta.run(Long.MAX_VALUE, delta.ranges()));
      ranges.addAll(delta.ranges().united().list());
    }
    deleted = DeletedRanges.of(ranges);
    changes = new MergingIterator(runs, Order.ASCENDING);
  }

  /// Does about 1 MiB of work. Finished when the new header is durable.
  ///
  /// If the disk has no space for the pages, the checkpoint throws the error, frees its pages and
  /// ends. The write of the header must be repeated instead, since the header may already be
  /// durable.
  Step step() {
    lock.lock();
    try {
      if (stage != Stage.DONE && !over && !tree.file.isStopped()) {
        work();
      }
      return new Step(stage == Stage.DONE, null);
    } catch (CorruptionError damage) {
      return new Step(false, damage);
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE && stage != Stage.COMMIT) {
        over = true;
        writer.abandon();
      }
      throw failed;
    } finally {
      lock.unlock();
    }
  }

  /// Does one [step][#step]. The result is empty while there is more work.
  Optional<Step> next() {
    var step = step();
    boolean ended = step.finished() || step.damage() != null || over;
    return ended || unwanted || tree.file.isStopped() ? Optional.of(step) : Optional.empty();
  }

  /// Cancels the checkpoint because the content is being replaced.
  void cancel() {
    unwanted = true;
  }

  /// Marks the result as processed and frees the merged data. The object itself may stay in the
  /// loop's queue for a while.
  void settle() {
    lock.lock();
    try {
      Check.that(stage == Stage.DONE, "only a finished checkpoint can be settled");
      settled = true;
      deltas = List.of();
      changes = new MergingIterator(List.of(), Order.ASCENDING);
      writer.release();
    } finally {
      lock.unlock();
    }
  }

  /// Whether it ended because the disk was full.
  boolean hasFailed() {
    return over;
  }

  /// The new header.
  TreeHeader head() {
    return Objects.requireNonNull(head);
  }

  /// The number of page bytes written.
  long written() {
    return writer.written();
  }

  private void work() {
    switch (stage) {
      case BEGIN -> begin();
      case MERGE -> merge();
      case SYNC -> {
        tree.file.sync();
        stage = Stage.COMMIT;
      }
      case COMMIT -> {
        tree.file.commit(head());
        stage = Stage.DONE;
      }
      case DONE -> {}
    }
  }

  private void begin() {
    tree.file.shrink();
    changes.toCeiling(Bytes.EMPTY);
    boolean unchanged = !changes.valid() && deleted.isEmpty() && moveFrom == NO_MOVE;
    if (unchanged) {
      root = new TreeBuilder.Root(tree.head.root(), tree.head.rootGeneration());
      end();
      return;
    }
    if (tree.isEmpty()) {
      enter(EMPTY_LEAF, Bytes.EMPTY, null);
    } else {
      var head = tree.head;
      open(head.root(), head.rootGeneration(), PageFormat.ON_ANY_LEVEL, Bytes.EMPTY, null);
    }
    stage = Stage.MERGE;
  }

  private void merge() {
    long end = writer.written() + STEP_BYTES;
    steps = 0;
    while (writer.written() < end && steps < STEP_PAGES) {
      if (leaf != null) {
        mergeLeaf(leaf, end);
      } else if (path.isEmpty()) {
        root = builder.finish();
        end();
        return;
      } else {
        nextChild(path.getLast());
      }
    }
  }

  private void end() {
    long space = writer.writeSpace(freedWithSpaceMap());
    writer.flush();
    head =
        new TreeHeader(
            writer.generation,
            mark,
            root.equals(TreeBuilder.Root.NONE) ? 0 : builder.count(),
            builder.pairBytes(),
            root.place(),
            root.generation(),
            space,
            writer.generation,
            tree.file.unitBytes);
    stage = Stage.SYNC;
  }

  /// Adds the old map of used units, which each checkpoint replaces.
  private FreedPages freedWithSpaceMap() {
    if (tree.head.space() != PageFormat.NOWHERE) {
      dead.add(tree.head.space(), tree.head.spaceGeneration());
    }
    return dead;
  }

  private void nextChild(Branch branch) {
    int nth = branch.child;
    if (nth == branch.page.count) {
      path.removeLast();
      return;
    }
    branch.child++;
    var low = nth == 0 ? branch.low : branch.page.key(nth);
    var end = nth + 1 == branch.page.count ? branch.end : branch.page.key(nth + 1);
    long place = branch.page.childPlace(nth);
    long generation = branch.page.childGeneration(nth);
    int level = branch.page.level - 1;
    boolean asItIs = moveFrom == NO_MOVE && !changes(low, end);
    if (!asItIs || !builder.attach(level, low, place, generation)) {
      open(place, generation, level, low, end);
    }
    steps++;
  }

  private void open(long place, long generation, int kind, Bytes low, @Nullable Bytes end) {
    var page = tree.file.peek(place, generation, kind);
    if (!page.isLeaf()) {
      dead.add(place, generation);
      path.addLast(new Branch(page, low, end));
      return;
    }
    leafMoves = moveFrom != NO_MOVE && reachesBehind(page);
    if (moveFrom != NO_MOVE
        && !leafMoves
        && !changes(low, end)
        && !path.isEmpty()
        && builder.attach(0, low, place, generation)) {
      return;
    }
    dead.add(place, generation);
    enter(page, low, end);
  }

  /// Whether a leaf or one of its large values lies in the area to clear.
  private boolean reachesBehind(TreePage page) {
    boolean behind = PageFormat.unit(page.place) >= moveFrom;
    for (int i = 0; i < page.count && !behind; i++) {
      behind = page.isLarge(i) && PageFormat.unit(page.largePlace(i)) >= moveFrom;
    }
    return behind;
  }

  private void enter(TreePage page, Bytes low, @Nullable Bytes end) {
    leaf = page;
    leafIndex = 0;
    leafEnd = end;
    builder.enterLeaf(low);
  }

  /// Whether the subtree for the keys from `low` on and below `end` may change.
  private boolean changes(Bytes low, @Nullable Bytes end) {
    return changesBefore(end) || (!deleted.isEmpty() && !deleted.within(low, end).isEmpty());
  }

  private boolean changesBefore(@Nullable Bytes end) {
    return changes.valid() && (end == null || changes.key().compareTo(end) < 0);
  }

  private void mergeLeaf(TreePage page, long written) {
    while (changesBefore(leafEnd)) {
      if (writer.written() >= written) {
        return;
      }
      var key = changes.key();
      int found = page.find(key);
      copy(page, found >= 0 ? found : -found - 1);
      if (found >= 0) {
        builder.drop(page, found);
        leafIndex++;
      }
      var value = changes.value();
      if (value != null) {
        builder.add(key, value);
      }
      changes.step();
    }
    copy(page, page.count);
    leaf = null;
    leafEnd = null;
  }

  private void copy(TreePage page, int to) {
    for (; leafIndex < to; leafIndex++) {
      if (!deleted.isEmpty() && deleted.contains(page.key(leafIndex))) {
        builder.drop(page, leafIndex);
      } else if (leafMoves
          && page.isLarge(leafIndex)
          && PageFormat.unit(page.largePlace(leafIndex)) >= moveFrom) {
        moveLarge(page, leafIndex);
      } else {
        builder.add(page, leafIndex);
      }
    }
  }

  private void moveLarge(TreePage page, int index) {
    long place = page.largePlace(index);
    long generation = page.largeGeneration(index);
    var large = tree.file.peek(place, generation, PageFormat.OF_A_VALUE);
    dead.add(place, generation);
    builder.addMoved(page, index, writer.writeLarge(large.content()));
  }
}
