package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import org.jspecify.annotations.Nullable;

/// The local pairs of a state that another member sends, in the chunks of the sender. Used by one
/// worker at a time.
///
/// Damaged pairs count as missing: their chunk is transferred like any chunk that differs.
final class LocalPairs implements AutoCloseable {
  private final View view;

  /// The position in the local state, or null before the start and after the close.
  private @Nullable Cursor cursor;

  /// The last key that was passed.
  private Bytes passed = Bytes.EMPTY;

  LocalPairs(View view) {
    this.view = view;
  }

  /// Skips all keys up to and including `last`: they came from the sender.
  void pass(Bytes last) {
    passed = last;
  }

  /// The chunk of all pairs behind the last passed key, up to and including `last`. Null if it is
  /// empty, damaged or larger than any chunk on the wire.
  @Nullable Bytes upTo(Bytes last) {
    var out = new ByteWriter().u32(0);
    boolean fits = true;
    try {
      var from = cursor;
      boolean there;
      if (from == null) {
        from = view.scan(new KeyRange(passed, null), Order.ASCENDING);
        cursor = from;
        there = from.next();
      } else {
        there = from.key().compareTo(passed) >= 0 || from.seek(passed);
      }
      while (there && from.key().compareTo(last) <= 0 && fits) {
        if (passed.isEmpty() || from.key().compareTo(passed) > 0) {
          fits = out.size() < ShardStateMachine.MAX_CHUNK_BYTES;
          out.bytes(from.key()).bytes(from.value());
        }
        there = from.next();
      }
      if (!there) {
        // The cursor has no position after the error, so it cannot continue.
        close(from);
      }
    } catch (CorruptionError _) {
      close(cursor);
      fits = false;
    }
    passed = last;
    return fits && out.size() > 4 ? PairStream.finish(out) : null;
  }

  private void close(@Nullable Cursor gone) {
    cursor = null;
    if (gone != null) {
      gone.close();
    }
  }

  @Override
  public void close() {
    close(cursor);
    view.close();
  }
}
