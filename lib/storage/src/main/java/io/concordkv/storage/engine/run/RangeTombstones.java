package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import org.jspecify.annotations.Nullable;

/// The ranges of keys that a run deletes from all older runs. Entries of the run itself are newer
/// than its range tombstones and stay.
public interface RangeTombstones {
  /// A range without a change: all keys are deleted, or none.
  record Stretch(KeyRange range, boolean deleted) {
    /// The part of the stretch from `from` on and below `to`.
    public Stretch within(Bytes from, @Nullable Bytes to) {
      var low = range.from().compareTo(from) < 0 ? from : range.from();
      var high = range.to();
      high = high == null || (to != null && to.compareTo(high) < 0) ? to : high;
      return new Stretch(new KeyRange(low, high), deleted);
    }
  }

  /// A stretch that contains `key`. It need not be the longest possible.
  Stretch around(Bytes key);
}
