package io.concordkv.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.base.ConcordException;
import io.concordkv.proto.v1.HitOrder;
import io.concordkv.proto.v1.HitPosition;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.WordCounts;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.document.LatLonDocValuesField;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.SortField;
import org.apache.lucene.search.SortedNumericSelector;
import org.apache.lucene.search.SortedNumericSortField;
import org.apache.lucene.search.SortedSetSelector;
import org.apache.lucene.search.SortedSetSortField;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/// The order and the page size of a search. The key is always the last criterion, so the position
/// of a hit is unique, and equal on all members.
final class HitOrdering {
  private static final int DEFAULT_HITS = 10;
  private static final int MAX_HITS = 1000;
  private static final int MAX_ORDERS = 4;
  private static final String BY_KEY = "$key";
  private static final String BY_SCORE = "$score";

  private enum Kind {
    SCORE,
    DISTANCE,
    NUMBER,
    TERM
  }

  private record Criterion(Kind kind, boolean descending, SortField field) {}

  private final List<Criterion> criteria = new ArrayList<>();
  private final int limit;
  private final ZoneId zone;
  private int termOrders = 1;

  HitOrdering(IndexSchema schema, SearchRequest request) {
    zone = FieldTime.zone(request.getQuery().getTimeZone());
    limit = request.getLimit() == 0 ? DEFAULT_HITS : request.getLimit();
    if (limit < 0 || limit > MAX_HITS) {
      throw IndexSchema.badQuery(
          "a page may have at most 1,000 hits: read further pages with after");
    }
    if (request.getOrderCount() > MAX_ORDERS) {
      throw IndexSchema.badQuery("it may be ordered by at most 4 fields");
    }
    if (request.getOrderCount() == 0 && !request.getQuery().getText().isBlank()) {
      criteria.add(criterion(schema, HitOrder.newBuilder().setField(BY_SCORE).build()));
    }
    boolean keysDescend = false;
    for (var order : request.getOrderList()) {
      if (order.getField().equals(BY_KEY)) {
        keysDescend = order.getDescending();
        break;
      }
      criteria.add(criterion(schema, order));
      var kind = criteria.getLast().kind;
      termOrders += kind == Kind.TERM ? 1 : 0;
      if (kind == Kind.NUMBER) {
        var column = schema.column(order.getField(), "");
        if (column.is(IndexField.Type.NUMBER)) {
          var exact =
              new SortField(
                  column.largeName(), new LargeNumberOrder(column), order.getDescending());
          criteria.add(new Criterion(Kind.TERM, order.getDescending(), exact));
        }
      }
    }
    criteria.add(byTerm(PairDocuments.KEY, keysDescend));
  }

  private Criterion criterion(IndexSchema schema, HitOrder order) {
    boolean descending = order.getDescending();
    if (order.getField().equals(BY_SCORE)) {
      return new Criterion(Kind.SCORE, true, SortField.FIELD_SCORE);
    }
    if (order.hasNearest()) {
      if (descending) {
        throw IndexSchema.badQuery("an order by distance cannot descend");
      }
      var name = schema.column(order.getField(), "a distance", IndexField.Type.GEO).name();
      var from = order.getNearest();
      if (!(Math.abs(from.getLat()) <= 90 && Math.abs(from.getLon()) <= 180)) {
        throw IndexSchema.badQuery(
            "a latitude is from -90 to 90, and a longitude from -180 to 180");
      }
      return new Criterion(
          Kind.DISTANCE,
          false,
          LatLonDocValuesField.newDistanceSort(name, from.getLat(), from.getLon()));
    }
    var column =
        schema.column(
            order.getField(),
            "an order",
            IndexField.Type.KEYWORD,
            IndexField.Type.NUMBER,
            IndexField.Type.TIME);
    if (column.is(IndexField.Type.KEYWORD)) {
      return byTerm(column.name(), descending);
    }
    if (column.is(IndexField.Type.TIME) && !zone.equals(ZoneOffset.UTC)) {
      return new Criterion(
          Kind.NUMBER,
          descending,
          new ZonedTimeOrder(column, zone, descending).getSortField(descending));
    }
    var selector = descending ? SortedNumericSelector.Type.MAX : SortedNumericSelector.Type.MIN;
    long missing = descending ? Long.MIN_VALUE : Long.MAX_VALUE;
    return new Criterion(
        Kind.NUMBER,
        descending,
        new SortedNumericSortField(
            column.name(), SortField.Type.LONG, descending, selector, missing));
  }

  private static Criterion byTerm(String name, boolean descending) {
    var selector = descending ? SortedSetSelector.Type.MAX : SortedSetSelector.Type.MIN;
    var missing = descending ? SortField.STRING_FIRST : SortField.STRING_LAST;
    return new Criterion(
        Kind.TERM, descending, new SortedSetSortField(name, descending, selector, missing));
  }

  boolean beginsWithDistance() {
    return criteria.getFirst().kind == Kind.DISTANCE;
  }

  boolean hasScore() {
    return criteria.stream().anyMatch(each -> each.kind == Kind.SCORE);
  }

  ZoneId zone() {
    return zone;
  }

  int limit() {
    return limit;
  }

  /// The most memory of the best hits while they are collected.
  long memoryBytes() {
    return (limit + 1L) * termOrders * ExtractedFields.MAX_TERM_BYTES;
  }

  Sort sort() {
    return new Sort(criteria.stream().map(Criterion::field).toArray(SortField[]::new));
  }

  int compare(HitPosition first, HitPosition second) {
    return OrderedBytes.compare(
        first.getValuesList(), second.getValuesList(), at -> criteria.get(at).descending);
  }

  static HitPosition position(FieldDoc hit) {
    var position = HitPosition.newBuilder();
    for (var value : hit.fields) {
      position.addValues(
          switch (value) {
            case BytesRef term -> OrderedBytes.of(term);
            case Long number -> OrderedBytes.of(number);
            case Number fraction -> OrderedBytes.of(OrderedNumbers.of(fraction.doubleValue()));
            case null, default -> ByteString.EMPTY;
          });
    }
    return position.build();
  }

  /// The cursor behind a position. Without values, it is that of the first page.
  ByteString cursor(HitPosition position, WordCounts words) {
    return (hasScore() ? position.toBuilder().addValues(words.toByteString()).build() : position)
        .toByteString();
  }

  /// The counts in a cursor, or null if it has none.
  @Nullable WordCounts words(ByteString cursor) {
    try {
      return cursor.isEmpty() || !hasScore()
          ? null
          : WordCounts.parseFrom(decode(cursor).getLast());
    } catch (InvalidProtocolBufferException _) {
      throw badCursor();
    }
  }

  static ConcordException badCursor() {
    return IndexSchema.badQuery(
        "after must be the field next of a search with the same order and text, from the same release");
  }

  /// The end of the previous page, or null if there is none.
  @Nullable FieldDoc after(ByteString cursor) {
    if (cursor.isEmpty()) {
      return null;
    }
    var values = decode(cursor);
    if (hasScore()) {
      values = values.subList(0, values.size() - 1);
      if (values.isEmpty()) {
        return null;
      }
    }
    var fields = new @Nullable Object[criteria.size()];
    for (int i = 0; i < fields.length; i++) {
      var kind = criteria.get(i).kind;
      if (values.size() != fields.length
          || (kind != Kind.TERM && values.get(i).size() != Long.BYTES)) {
        throw badCursor();
      }
      var value = values.get(i);
      if ((kind == Kind.SCORE || kind == Kind.DISTANCE) && !(OrderedBytes.fraction(value) >= 0)) {
        throw badCursor();
      }
      fields[i] =
          switch (kind) {
            case SCORE -> Float.valueOf((float) OrderedBytes.fraction(value));
            case DISTANCE -> Double.valueOf(OrderedBytes.fraction(value));
            case NUMBER -> Long.valueOf(OrderedBytes.number(value));
            case TERM ->
                value.isEmpty() ? null : new BytesRef(OrderedBytes.term(value).toByteArray());
          };
    }
    return new FieldDoc(Integer.MAX_VALUE, Float.NaN, fields);
  }

  private static List<ByteString> decode(ByteString cursor) {
    try {
      boolean fits = cursor.size() <= 2 * MAX_ORDERS * ExtractedFields.MAX_TERM_BYTES;
      var values = fits ? HitPosition.parseFrom(cursor).getValuesList() : List.<ByteString>of();
      if (values.isEmpty()) {
        throw badCursor();
      }
      return values;
    } catch (InvalidProtocolBufferException _) {
      throw badCursor();
    }
  }

  static ByteString key(HitPosition position) {
    return OrderedBytes.term(position.getValuesList().getLast());
  }

  /// A hit with the score and the distance of its position.
  SearchHit.Builder hit(HitPosition position) {
    var hit = SearchHit.newBuilder();
    for (int i = criteria.size() - 1; i >= 0; i--) {
      if (criteria.get(i).kind == Kind.SCORE) {
        hit.setScore(OrderedBytes.fraction(position.getValues(i)));
      } else if (criteria.get(i).kind == Kind.DISTANCE) {
        hit.setMeters(OrderedBytes.fraction(position.getValues(i)));
      }
    }
    return hit;
  }
}
