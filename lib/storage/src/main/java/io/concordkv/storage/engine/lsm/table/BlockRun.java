package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.block.BlockCursor;
import io.concordkv.storage.engine.run.RangeTombstones;
import io.concordkv.storage.engine.run.SortedRun;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A run over the blocks of one table. A subclass moves it; this class reads the current entry.
abstract class BlockRun implements SortedRun {
  final Table table;

  /// Null while the run stands on no entry.
  @Nullable BlockCursor block;

  BlockRun(Table table) {
    this.table = table;
  }

  @Override
  public boolean valid() {
    return block != null;
  }

  @Override
  public Bytes key() {
    return current().key();
  }

  @Override
  public @Nullable Bytes value() {
    return table.value(current().stored());
  }

  @Override
  public boolean deletes() {
    return current().deletes();
  }

  @Override
  public @Nullable ValueReference reference() {
    return current().stored().reference();
  }

  @Override
  public @Nullable RangeTombstones deletions() {
    return table.ranges().isEmpty() ? null : table.ranges();
  }

  final BlockCursor current() {
    return Objects.requireNonNull(block);
  }
}
