package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.RootIndex;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The content of a file at one checkpoint. Any thread may read it while it is retained.
final class CheckpointTree {
  final TreeFile file;
  final TreeHeader head;
  private final AtomicInteger holders = new AtomicInteger(1);

  /// Created at the first use. Two threads may create equal ones at the same time. All fields are
  /// final, so a race is safe.
  private @Nullable RootIndex top;

  /// Retained once, by its creator.
  CheckpointTree(TreeFile file, TreeHeader head) {
    this.file = file;
    this.head = head;
    file.space.begin(head.generation());
  }

  CheckpointTree retain() {
    holders.incrementAndGet();
    return this;
  }

  /// Drops one reference. True if it was the last one.
  boolean release() {
    return holders.decrementAndGet() == 0;
  }

  boolean isEmpty() {
    return head.root() == PageFormat.NOWHERE;
  }

  /// The root with its search index. Not for an empty tree.
  RootIndex top() {
    var known = top;
    if (known == null) {
      known =
          new RootIndex(
              file.page(head.root(), head.rootGeneration(), PageFormat.ON_ANY_LEVEL, true));
      top = known;
    }
    return known;
  }

  /// The `nth` child of a branch; `used` as for [PageCache#get].
  TreePage child(TreePage branch, int nth, boolean used) {
    return file.page(branch.childPlace(nth), branch.childGeneration(nth), branch.level - 1, used);
  }

  @Nullable Bytes get(Bytes key) {
    if (isEmpty()) {
      return null;
    }
    var top = top();
    var page = top.page;
    if (!page.isLeaf()) {
      page = child(page, top.childFor(key), true);
      while (!page.isLeaf()) {
        page = child(page, page.childFor(key), true);
      }
    }
    file.wanted(page);
    int index = page.find(key);
    // A copy, so that a retained value does not keep the complete page in memory.
    return index < 0 ? null : file.value(page, index, true).detached();
  }
}
