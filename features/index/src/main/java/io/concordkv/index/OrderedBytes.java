package io.concordkv.index;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.NumericUtils;

/// Values of any type as bytes with the same order, so that responses of shards can be merged. A
/// missing value is empty.
final class OrderedBytes {
  private static final ByteString PRESENT = ByteString.copyFrom(new byte[] {1});

  private OrderedBytes() {}

  static ByteString of(long number) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, number ^ Long.MIN_VALUE));
  }

  static ByteString of(BytesRef term) {
    return PRESENT.concat(ByteString.copyFrom(term.bytes, term.offset, term.length));
  }

  static long number(ByteString bytes) {
    return bytes.asReadOnlyByteBuffer().getLong() ^ Long.MIN_VALUE;
  }

  static double fraction(ByteString bytes) {
    return NumericUtils.sortableLongToDouble(number(bytes));
  }

  static ByteString term(ByteString bytes) {
    return bytes.substring(1);
  }

  /// Compares rows by their first different value. Missing values come last in both directions.
  static int compare(List<ByteString> first, List<ByteString> second, IntPredicate descending) {
    for (int i = 0; i < first.size(); i++) {
      var left = first.get(i);
      var right = second.get(i);
      int order = ByteString.unsignedLexicographicalComparator().compare(left, right);
      if (order != 0) {
        return left.isEmpty() || right.isEmpty() || descending.test(i) ? -order : order;
      }
    }
    return 0;
  }
}
