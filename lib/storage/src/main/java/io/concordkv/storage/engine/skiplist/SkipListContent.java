package io.concordkv.storage.engine.skiplist;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairWalk;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Pairs in an off-heap skip list with versions. Overwritten and deleted versions are removed at
/// once if no epoch is open. Otherwise they are removed after the last epoch that can access them,
/// a few keys with each write.
final class SkipListContent implements MemoryContent {
  /// The number of keys that a write cleans up in addition to the number of its own changes.
  private static final int TRIMS_PER_WRITE = 4;

  /// The memory of a [Superseded], in addition to its key.
  private static final int SUPERSEDED_BYTES = 72;

  private record Superseded(Bytes key, long number) {}

  private final Epochs epochs;

  /// The current list. Reclaiming memory copies it into a new one.
  private ArenaSkipList list;

  /// The keys with old versions that may still be read, oldest first.
  private ArrayDeque<Superseded> superseded = new ArrayDeque<>();

  /// The number of changes since the last cleanup, which sets the amount of the next one.
  private int changes;

  SkipListContent(Epochs epochs) {
    this.epochs = epochs;
    list = new ArenaSkipList(epochs);
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return get(list, key, epochs.now());
  }

  @Override
  public void put(Bytes key, Bytes value) {
    change(key, value);
  }

  @Override
  public void delete(Bytes key) {
    change(key, null);
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    var frozen = list;
    return new Frozen() {
      @Override
      public @Nullable Bytes get(Bytes key) {
        return SkipListContent.get(frozen, key, epoch.number());
      }

      @Override
      public PairWalk walk(KeyRange range) {
        return new ArenaWalk(frozen, epoch.number());
      }
    };
  }

  @Override
  public void tidy() {
    trim(changes + TRIMS_PER_WRITE);
    changes = 0;
    list.collect();
  }

  /// Copies the live pairs to a new list, because memory returns to the system only with a complete
  /// list. Readers of earlier epochs keep the old one.
  @Override
  public void reclaim() {
    var copy = new ArenaSkipList(epochs);
    for (int node = list.first(); node != OffHeap.NOWHERE; node = list.next(node)) {
      int version = list.visible(node, epochs.now());
      if (version != OffHeap.NOWHERE) {
        copy.put(list.key(node), list.value(version));
      }
    }
    epochs.retired(list.bytes());
    list = copy;
    superseded = new ArrayDeque<>();
  }

  @Override
  public long count() {
    return list.live();
  }

  @Override
  public long bytes() {
    return list.bytes();
  }

  @Override
  public void validate() {
    list.validate();
  }

  private static @Nullable Bytes get(ArenaSkipList list, Bytes key, long number) {
    int version = list.find(key, number);
    return version == OffHeap.NOWHERE ? null : list.value(version);
  }

  private void change(Bytes key, @Nullable Bytes value) {
    changes++;
    if (list.put(key, value)) {
      superseded.addLast(new Superseded(key.detached(), epochs.now()));
      epochs.retired(SUPERSEDED_BYTES + key.length());
    }
  }

  private void trim(int budget) {
    long oldest = Math.min(epochs.oldest(), epochs.now());
    for (int i = 0; i < budget && !superseded.isEmpty(); i++) {
      if (superseded.getFirst().number() > oldest) {
        return;
      }
      list.trim(superseded.removeFirst().key());
    }
  }
}
