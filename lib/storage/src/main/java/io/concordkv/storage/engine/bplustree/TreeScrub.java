package io.concordkv.storage.engine.bplustree;

import io.concordkv.storage.engine.Scrub;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import java.util.Arrays;
import java.util.function.Consumer;

/// Reads all pages of a tree from the disk, from the root down.
final class TreeScrub implements Scrub {
  private final CheckpointTree tree;
  private final Consumer<CheckpointTree> release;

  /// The place, generation and kind of each page that is still to be read.
  private long[] waiting = new long[64];

  /// The number of used slots in the stack of pages to read, with three slots for each page.
  private int size;

  /// Whether the first step has run.
  private boolean begun;

  private boolean closed;

  /// Retains `tree` until it is closed.
  TreeScrub(CheckpointTree tree, Consumer<CheckpointTree> release) {
    this.tree = tree.retain();
    this.release = release;
  }

  @Override
  public long step(long bytes) {
    long read = 0;
    if (!begun) {
      begun = true;
      tree.file.checkHead();
      read += TreeHeader.SLOTS_BYTES;
      push(tree.head.root(), tree.head.rootGeneration(), PageFormat.ON_ANY_LEVEL);
      push(tree.head.space(), tree.head.spaceGeneration(), PageFormat.OF_UNITS);
    }
    while (read < bytes && size > 0 && !tree.file.isStopped()) {
      size -= 3;
      var page = tree.file.read(waiting[size], waiting[size + 1], (int) waiting[size + 2]);
      read += page.data.length;
      for (int i = page.count - 1; i >= 0; i--) {
        if (page.type == PageFormat.BRANCH) {
          push(page.childPlace(i), page.childGeneration(i), page.level - 1);
        } else if (page.type == PageFormat.LEAF && page.isLarge(i)) {
          push(page.largePlace(i), page.largeGeneration(i), PageFormat.OF_A_VALUE);
        }
      }
    }
    return read;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      release.accept(tree);
    }
  }

  private void push(long place, long generation, int kind) {
    if (place == PageFormat.NOWHERE) {
      return;
    }
    if (size + 3 > waiting.length) {
      waiting = Arrays.copyOf(waiting, 2 * waiting.length);
    }
    waiting[size++] = place;
    waiting[size++] = generation;
    waiting[size++] = kind;
  }
}
