package io.concordkv.storage.engine.lsm.level;

import io.concordkv.storage.engine.Scrub;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/// Checks a table or a value file, part by part.
public final class TableScrub implements Scrub {
  private final TableStore store;

  /// Checks the next part and returns its length in bytes; 0 at the end.
  private final IntSupplier parts;

  private final Levels holding;
  private final Consumer<Levels> release;
  private boolean closed;

  /// Returns null if `file` does not exist any more.
  public static @Nullable TableScrub of(
      long file, TableStore store, Levels levels, Consumer<Levels> release) {
    var parts = parts(file, levels);
    return parts == null ? null : new TableScrub(store, parts, levels, release);
  }

  /// Each call checks the next part of `file` and returns its length in bytes; 0 at the end. Null
  /// if `levels` do not contain the file.
  public static @Nullable IntSupplier parts(long file, Levels levels) {
    for (var table : levels.all()) {
      if (table.info().id() == file) {
        return table.parts()::next;
      }
      var values = table.valueFile(file);
      if (values != null) {
        return values.walk()::next;
      }
    }
    return null;
  }

  private TableScrub(
      TableStore store, IntSupplier parts, Levels holding, Consumer<Levels> release) {
    this.store = store;
    this.parts = parts;
    this.holding = holding.retain();
    this.release = release;
  }

  @Override
  public long step(long bytes) {
    long read = 0;
    while (read < bytes && !store.isClosed()) {
      int length = parts.getAsInt();
      if (length == 0) {
        break;
      }
      read += length;
    }
    return read;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      release.accept(holding);
    }
  }
}
