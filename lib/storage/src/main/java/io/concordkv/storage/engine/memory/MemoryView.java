package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import org.jspecify.annotations.Nullable;

/// A view of a frozen content. Closing it ends the epoch.
final class MemoryView implements View {
  private final MemoryContent.Frozen frozen;
  private final Epoch epoch;

  MemoryView(MemoryContent.Frozen frozen, Epoch epoch) {
    this.frozen = frozen;
    this.epoch = epoch;
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    Check.that(!epoch.isOver(), "the view is closed: it cannot be read");
    return frozen.get(key);
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    return scan(range, order, null);
  }

  /// `owned` is closed with the cursor.
  Cursor scan(KeyRange range, Order order, @Nullable View owned) {
    Check.that(!epoch.isOver(), "the view is closed: it cannot be read");
    return new WalkCursor(frozen.walk(range), range, order, owned);
  }

  @Override
  public void close() {
    epoch.end();
  }
}
