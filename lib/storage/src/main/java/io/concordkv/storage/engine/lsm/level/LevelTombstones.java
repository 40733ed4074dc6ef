package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.run.RangeTombstones;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The range tombstones of a level below level 0. They delete keys of deeper levels.
public final class LevelTombstones implements RangeTombstones {
  /// The tables with range tombstones.
  private final List<Table> tables;

  private LevelTombstones(List<Table> tables) {
    this.tables = tables;
  }

  /// Takes disjoint tables in order. Null if none has range tombstones.
  public static @Nullable LevelTombstones of(List<Table> tables) {
    var deleting = tables.stream().filter(table -> table.info().deletesRanges()).toList();
    return deleting.isEmpty() ? null : new LevelTombstones(deleting);
  }

  @Override
  public Stretch around(Bytes key) {
    int at = Levels.firstEndingAtOrAbove(tables, key);
    var before = at == 0 ? null : tables.get(at - 1).span().to();
    var from = before == null ? Bytes.EMPTY : before;
    if (at == tables.size()) {
      return new Stretch(new KeyRange(from, null), false);
    }
    var span = tables.get(at).span();
    return span.contains(key)
        ? tables.get(at).ranges().around(key).within(span.from(), span.to())
        : new Stretch(new KeyRange(from, span.from()), false);
  }
}
