package io.concordkv.index;

import java.io.IOException;
import java.time.ZoneId;
import java.util.Objects;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.search.DoubleValues;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.LongValues;
import org.apache.lucene.search.LongValuesSource;
import org.jspecify.annotations.Nullable;

/// The first or last time of each document, with its local times in the zone of the query.
final class ZonedTimeOrder extends LongValuesSource {
  private final IndexSchema.Column column;
  private final ZoneId zone;
  private final boolean last;

  ZonedTimeOrder(IndexSchema.Column column, ZoneId zone, boolean last) {
    this.column = column;
    this.zone = zone;
    this.last = last;
  }

  @Override
  public LongValues getValues(LeafReaderContext segment, DoubleValues scores) throws IOException {
    var times = new StoredNumbers(segment.reader(), column, zone);
    return new LongValues() {
      @Override
      public boolean advanceExact(int document) throws IOException {
        times.read(document);
        return true;
      }

      @Override
      public long longValue() {
        if (times.count == 0) {
          return last ? Long.MIN_VALUE : Long.MAX_VALUE;
        }
        return times.values[last ? times.count - 1 : 0];
      }
    };
  }

  @Override
  public boolean needsScores() {
    return false;
  }

  @Override
  public boolean isCacheable(LeafReaderContext segment) {
    return false;
  }

  @Override
  public LongValuesSource rewrite(IndexSearcher searcher) {
    return this;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ZonedTimeOrder order
        && column.equals(order.column)
        && zone.equals(order.zone)
        && last == order.last;
  }

  @Override
  public int hashCode() {
    return Objects.hash(column, zone, last);
  }

  @Override
  public String toString() {
    return column.name() + " in " + zone;
  }
}
