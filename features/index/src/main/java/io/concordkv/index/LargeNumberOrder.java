package io.concordkv.index;

import java.io.IOException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.FilterSortedDocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedDocValues;
import org.apache.lucene.search.FieldComparator;
import org.apache.lucene.search.FieldComparatorSource;
import org.apache.lucene.search.Pruning;
import org.apache.lucene.search.SortField;
import org.apache.lucene.search.SortedNumericSelector;
import org.apache.lucene.search.SortedSetSelector;
import org.apache.lucene.search.comparators.TermOrdValComparator;

/// Orders hits with the same double by the exact form of their [large number][OrderedNumbers].
///
/// A hit that is sorted by a small number has no value in this order, even if its array also has a
/// large one. So the next criterion breaks its ties.
final class LargeNumberOrder extends FieldComparatorSource {
  private final IndexSchema.Column column;

  LargeNumberOrder(IndexSchema.Column column) {
    this.column = column;
  }

  @Override
  public FieldComparator<?> newComparator(
      String field, int hits, Pruning pruning, boolean descending) {
    return new TermOrdValComparator(hits, field, !descending, descending, Pruning.NONE) {
      @Override
      protected SortedDocValues getSortedDocValues(LeafReaderContext leaf, String name)
          throws IOException {
        return values(leaf, descending);
      }
    };
  }

  private SortedDocValues values(LeafReaderContext leaf, boolean descending) throws IOException {
    var sortedBy =
        SortedNumericSelector.wrap(
            DocValues.getSortedNumeric(leaf.reader(), column.name()),
            descending ? SortedNumericSelector.Type.MAX : SortedNumericSelector.Type.MIN,
            SortField.Type.LONG);
    var large =
        SortedSetSelector.wrap(
            DocValues.getSortedSet(leaf.reader(), column.largeName()),
            descending ? SortedSetSelector.Type.MAX : SortedSetSelector.Type.MIN);
    return new FilterSortedDocValues(large) {
      @Override
      public boolean advanceExact(int document) throws IOException {
        return large.advanceExact(document)
            && sortedBy.advanceExact(document)
            && OrderedNumbers.isLarge(OrderedNumbers.value(column, sortedBy.longValue()));
      }
    };
  }
}
