package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.block.BlockCursor;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Reads the intact blocks of a damaged table, once from front to back. Damaged blocks are skipped
/// and reported.
public final class RescueRun extends BlockRun {
  private final Findings findings;

  /// The position in the table's index, or null before the start.
  private @Nullable IndexCursor index;

  /// All keys up to this one are read or reported as lost.
  private @Nullable Bytes passed;

  /// Whether the run has been positioned. It is positioned only once.
  private boolean begun;

  public RescueRun(Table table, Findings findings) {
    super(table);
    this.findings = findings;
  }

  /// Only moves forward, entry by entry.
  @Override
  public void toCeiling(Bytes key) {
    if (!begun) {
      begun = true;
      begin();
    }
    while (valid() && key().compareTo(key) < 0) {
      next();
    }
  }

  private void begin() {
    try {
      index = new IndexCursor(table, false);
      nextBlock();
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      lose(table.info().largest());
    }
  }

  /// Moves to the next intact block.
  private void nextBlock() {
    var place = Objects.requireNonNull(index);
    block = null;
    do {
      try {
        if (passed == null) {
          place.toFirst();
        } else {
          place.next();
        }
        if (!place.valid()) {
          return;
        }
        var cursor = new BlockCursor(place.load());
        cursor.toFirst();
        block = cursor;
      } catch (CorruptionError damaged) {
        findings.damaged(damaged);
        lose(limit(place));
      }
      passed = limit(place);
    } while (block == null);
  }

  private Bytes limit(IndexCursor place) {
    var limit = place.limit();
    return limit == null ? table.info().largest() : limit;
  }

  /// Reports the keys after [#passed] up to `last` as lost.
  private void lose(Bytes last) {
    var from = passed == null ? table.info().smallest() : passed.successor();
    findings.lost(new KeyRange(from, last.successor()), true, table.path());
  }

  @Override
  public void next() {
    current().next();
    if (!current().valid()) {
      nextBlock();
    }
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    throw new UnsupportedOperationException("a damaged table is read forwards only");
  }

  @Override
  public void previous() {
    throw new UnsupportedOperationException("a damaged table is read forwards only");
  }
}
