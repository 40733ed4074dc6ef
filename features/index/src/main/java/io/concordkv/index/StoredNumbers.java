package io.concordkv.index;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.SortedNumericDocValues;
import org.apache.lucene.util.ArrayUtil;
import org.jspecify.annotations.Nullable;

/// Reads the numbers or times of one column in a segment, for ascending documents.
final class StoredNumbers {
  /// The times and small numbers of the document, ascending, as in [OrderedNumbers].
  long[] values = new long[1];

  int count;

  /// Its large numbers, as in [OrderedNumbers#exact].
  final List<ByteString> large = new ArrayList<>();

  private final IndexSchema.Column column;
  private final ZoneId zone;
  private final SortedNumericDocValues stored;
  private final @Nullable SortedNumericDocValues local;
  private final @Nullable BinaryDocValues exact;

  StoredNumbers(LeafReader segment, IndexSchema.Column column, ZoneId zone) throws IOException {
    this.column = column;
    this.zone = zone;
    local =
        zone.equals(ZoneOffset.UTC)
            ? null
            : segment.getSortedNumericDocValues(column.timesName(true));
    stored =
        DocValues.getSortedNumeric(
            segment, local == null ? column.name() : column.timesName(false));
    exact = segment.getBinaryDocValues(column.largeListName());
  }

  void read(int document) throws IOException {
    count = 0;
    for (int left = stored.advanceExact(document) ? stored.docValueCount() : 0; left > 0; left--) {
      long value = stored.nextValue();
      if (exact == null || !OrderedNumbers.isLarge(OrderedNumbers.value(column, value))) {
        add(value);
      }
    }
    if (local != null && local.advanceExact(document)) {
      for (int left = local.docValueCount(); left > 0; left--) {
        add(new FieldTime(local.nextValue(), true).millisIn(zone, false));
      }
      Arrays.sort(values, 0, count);
    }
    large.clear();
    if (exact != null && exact.advanceExact(document)) {
      var all = exact.binaryValue();
      for (int at = 0; at < all.length; at += OrderedNumbers.EXACT_BYTES) {
        large.add(ByteString.copyFrom(all.bytes, all.offset + at, OrderedNumbers.EXACT_BYTES));
      }
    }
  }

  private void add(long value) {
    values = ArrayUtil.grow(values, count + 1);
    values[count++] = value;
  }
}
