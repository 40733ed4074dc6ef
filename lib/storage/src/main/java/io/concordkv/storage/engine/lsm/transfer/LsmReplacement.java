package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.level.ValueOutput;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.run.DeletedRanges;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// New tables beside the current ones. Until a manifest edit names them, the next open would remove
/// them.
public final class LsmReplacement implements Replacement {
  private final TableStore store;
  private final long tableBytes;
  private final ValueOutput values;
  private final List<TableInfo> written = new ArrayList<>();

  /// The writer of the current table, or null between tables.
  private @Nullable TableWriter writer;

  /// The last added key, or null.
  private @Nullable Bytes last;

  /// The written tables, or null until the replacement is sealed.
  private @Nullable List<Table> tables;

  /// Whether the replacement is installed or abandoned.
  private boolean over;

  public LsmReplacement(TableStore store, long tableBytes) {
    this.store = store;
    this.tableBytes = tableBytes;
    this.values = new ValueOutput(store, store.ids()::next, List.of(), FileCopies.NONE);
  }

  /// Adds an entry. A `value` of null is a tombstone, which only ingested tables have.
  @Override
  public void add(Bytes key, @Nullable Bytes value) {
    Check.that(tables == null && !over, "nothing is added to a sealed replacement");
    Check.that(last == null || last.compareTo(key) < 0, "the keys of a replacement ascend");
    if (store.isClosed()) {
      return;
    }
    last = key;
    if (writer == null) {
      writer = store.create(Levels.BOTTOM, store.ids()::next);
    }
    values.add(writer, key, value);
    if (writer.isFull(tableBytes)) {
      finishTable(writer);
    }
  }

  /// Ends the current table.
  void cut() {
    if (writer != null && !store.isClosed()) {
      finishTable(writer);
    }
  }

  @Override
  public void seal() {
    Check.that(tables == null && !over, "a replacement is sealed once");
    if (store.isClosed()) {
      return;
    }
    if (writer != null) {
      finishTable(writer);
    }
    tables = store.publish(written);
  }

  @Override
  public void abandon() {
    if (!over && !store.isClosed()) {
      if (tables != null) {
        tables.forEach(Table::close);
      }
      written.forEach(store::delete);
      if (writer != null) {
        writer.abandon();
      }
      values.abandon();
    }
    over = true;
  }

  /// The tables; empty before [#seal()].
  List<Table> tables() {
    return tables == null ? List.of() : tables;
  }

  /// The tables. The engine owns them from now on.
  public List<Table> take() {
    var sealed = tables;
    Check.that(sealed != null && !over, "only a sealed replacement is taken over, and only once");
    over = true;
    return sealed == null ? List.of() : sealed;
  }

  private void finishTable(TableWriter full) {
    written.add(values.finish(full, 0, DeletedRanges.NONE));
    writer = null;
  }
}
