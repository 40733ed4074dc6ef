package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.IndexField;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.LongPoint;
import org.apache.lucene.geo.GeoEncodingUtils;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.MultiTermQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/// Turns the conditions of one query into those of Lucene.
final class ConditionQueries {
  private static final int MAX_CONDITIONS = 128;
  private static final int MAX_DEPTH = 4;

  /// Estimated memory for each byte of a condition, such as the tree of the edges of a polygon.
  private static final int EXPANSION = 32;

  private final IndexSchema schema;
  private final QueryAllowance allowance;
  private final long matchBytes;
  private final ZoneId zone;
  private int conditions;

  /// @param matchBytes the memory of a set of documents
  ConditionQueries(IndexSchema schema, ZoneId zone, QueryAllowance allowance, long matchBytes) {
    this.schema = schema;
    this.zone = zone;
    this.allowance = allowance;
    this.matchBytes = matchBytes;
  }

  Query of(FieldCondition condition) {
    allowance.reserve((long) EXPANSION * condition.getSerializedSize());
    return of(condition, 0);
  }

  private Query of(FieldCondition condition, int depth) {
    if (++conditions > MAX_CONDITIONS || depth > MAX_DEPTH) {
      throw IndexSchema.badQuery(
          "it may have at most 128 conditions, nested 4 deep: put values into one list");
    }
    allowance.reserve(matchBytes);
    return holds(!condition.getNegated(), test(condition, depth));
  }

  private static Query holds(boolean wanted, Query test) {
    return wanted
        ? test
        : new BooleanQuery.Builder()
            .add(MatchAllDocsQuery.INSTANCE, BooleanClause.Occur.FILTER)
            .add(test, BooleanClause.Occur.MUST_NOT)
            .build();
  }

  private Query test(FieldCondition condition, int depth) {
    var path = condition.getField();
    return switch (condition.getTestCase()) {
      case ANY_OF -> anyOf(comparable(path), condition.getAnyOf().getValuesList());
      case RANGE -> range(comparable(path), condition.getRange());
      case STARTS_WITH -> {
        var start = Bytes.of(condition.getStartsWith());
        var column = schema.column(path, "a prefix", IndexField.Type.KEYWORD);
        yield new TermRangesQuery(column.name(), List.of(TermRange.prefix(start)));
      }
      case EXISTS ->
          holds(condition.getExists(), new FieldExistsQuery(schema.column(path, "").name()));
      case CIRCLE -> circle(place(path), condition.getCircle());
      case BOX -> {
        var box = condition.getBox();
        if (box.getSouth() > box.getNorth()) {
          throw IndexSchema.badQuery("the south of a box is above its north: swap them");
        }
        // Places are rounded down. Without the same rounding, those on these two edges are missed.
        double south =
            GeoEncodingUtils.decodeLatitude(GeoEncodingUtils.encodeLatitude(box.getSouth()));
        double west =
            GeoEncodingUtils.decodeLongitude(GeoEncodingUtils.encodeLongitude(box.getWest()));
        yield LatLonPoint.newBoxQuery(place(path), south, box.getNorth(), west, box.getEast());
      }
      case POLYGON ->
          LatLonPoint.newPolygonQuery(place(path), GeoJsonAreas.parse(condition.getPolygon()));
      case EITHER -> {
        var any = new BooleanQuery.Builder();
        condition
            .getEither()
            .getConditionsList()
            .forEach(each -> any.add(of(each, depth + 1), BooleanClause.Occur.SHOULD));
        yield any.build();
      }
      case INVALID -> {
        var name = path.isEmpty() ? PairDocuments.ANY : schema.column(path, "").name();
        yield holds(condition.getInvalid(), new TermQuery(new Term(PairDocuments.INVALID, name)));
      }
      case TEST_NOT_SET ->
          throw IndexSchema.badQuery("a condition needs a test, such as any_of, range or circle");
    };
  }

  private IndexSchema.Column comparable(String path) {
    return schema.column(
        path,
        "a comparison",
        IndexField.Type.KEYWORD,
        IndexField.Type.NUMBER,
        IndexField.Type.TIME);
  }

  private String place(String path) {
    return schema.column(path, "an area", IndexField.Type.GEO).name();
  }

  private static Query circle(String field, FieldCondition.Circle circle) {
    if (!circle.hasCenter()) {
      throw IndexSchema.badQuery("a circle needs a center");
    }
    return LatLonPoint.newDistanceQuery(
        field, circle.getCenter().getLat(), circle.getCenter().getLon(), circle.getMeters());
  }

  private Query anyOf(IndexSchema.Column column, List<String> values) {
    if (column.is(IndexField.Type.KEYWORD)) {
      return terms(column.name(), values.stream().map(BytesRef::new));
    }
    if (column.is(IndexField.Type.TIME)) {
      return times(
          column,
          (field, millis) -> LongPoint.newSetQuery(field, values.stream().map(millis).toList()));
    }
    var small = new ArrayList<Long>();
    var large = new ArrayList<BytesRef>();
    for (var text : values) {
      var number = number(column, text);
      if (OrderedNumbers.isLarge(number.doubleValue())) {
        large.add(new BytesRef(OrderedNumbers.exact(number)));
      } else {
        small.add(OrderedNumbers.of(number.doubleValue()));
      }
    }
    var ofSmall = LongPoint.newSetQuery(column.name(), small);
    return large.isEmpty() ? ofSmall : either(ofSmall, terms(column.largeName(), large.stream()));
  }

  private static Query terms(String field, Stream<BytesRef> terms) {
    return new TermInSetQuery(MultiTermQuery.CONSTANT_SCORE_REWRITE, field, terms.toList());
  }

  private Query either(Query first, Query second) {
    allowance.reserve(matchBytes);
    return new BooleanQuery.Builder()
        .add(first, BooleanClause.Occur.SHOULD)
        .add(second, BooleanClause.Occur.SHOULD)
        .build();
  }

  /// @param test gets a field of Lucene, and the translation of a time for this field
  private Query times(
      IndexSchema.Column column, BiFunction<String, Function<String, Long>, Query> test) {
    return zone.equals(ZoneOffset.UTC)
        ? test.apply(column.name(), text -> time(column, text).millis())
        : either(
            test.apply(column.timesName(true), text -> time(column, text).millisIn(zone, true)),
            test.apply(column.timesName(false), text -> time(column, text).millisIn(zone, false)));
  }

  private Query range(IndexSchema.Column column, FieldCondition.Interval range) {
    boolean above = !range.getAbove().isEmpty();
    boolean below = !range.getBelow().isEmpty();
    var low = above ? range.getAbove() : range.getAtLeast();
    var high = below ? range.getBelow() : range.getAtMost();
    if ((above && !range.getAtLeast().isEmpty())
        || (below && !range.getAtMost().isEmpty())
        || (low + high).isEmpty()) {
      throw IndexSchema.badQuery(
          "a range needs at_least or above, at_most or below, or one of each");
    }
    var bounds = new Bounds(low, above, high, below);
    if (column.is(IndexField.Type.KEYWORD)) {
      return bounds.ofTerms(column.name(), Bytes::of);
    }
    if (column.is(IndexField.Type.TIME)) {
      return times(column, (field, millis) -> bounds.ofLongs(field, millis, Long.MAX_VALUE));
    }
    Function<String, Long> ordered = text -> OrderedNumbers.of(number(column, text).doubleValue());
    if (Stream.of(low, high)
        .noneMatch(text ->
            !text.isEmpty() && OrderedNumbers.isLarge(number(column, text).doubleValue()))) {
      return bounds.ofLongs(column.name(), ordered, Long.MAX_VALUE);
    }
    return either(
        bounds.ofLongs(column.name(), ordered, OrderedNumbers.of(OrderedNumbers.MAX_SMALL)),
        bounds.ofTerms(
            column.largeName(), text -> Bytes.wrap(OrderedNumbers.exact(number(column, text)))));
  }

  /// An empty bound is no bound. `above` and `below` exclude the bound itself.
  private record Bounds(String low, boolean above, String high, boolean below) {
    Query ofTerms(String field, Function<String, Bytes> term) {
      var from =
          low.isEmpty() ? Bytes.of("") : above ? term.apply(low).successor() : term.apply(low);
      var to = high.isEmpty() ? null : below ? term.apply(high) : term.apply(high).successor();
      return new TermRangesQuery(field, List.of(new TermRange(from, to)));
    }

    /// @param most the largest value that may match; its complement is the smallest one
    Query ofLongs(String field, Function<String, Long> value, long most) {
      return LongField.newRangeQuery(
          field,
          low.isEmpty() ? ~most : Math.max(~most, value.apply(low) + (above ? 1 : 0)),
          high.isEmpty() ? most : Math.min(most, value.apply(high) - (below ? 1 : 0)));
    }
  }

  private static Number number(IndexSchema.Column column, String text) {
    return parsed(column, text, OrderedNumbers.parse(text), "a number such as 4.5");
  }

  private static FieldTime time(IndexSchema.Column column, String text) {
    return parsed(
        column, text, FieldTime.parse(text), "a time such as 2026-03-01 or 2026-03-01T12:00:00Z");
  }

  private static <T> T parsed(
      IndexSchema.Column column, String text, @Nullable T value, String example) {
    if (value == null) {
      throw IndexSchema.badQuery(
          "%s needs %s, not %s"
              .formatted(IndexSchema.quoted(column.path()), example, IndexSchema.quoted(text)));
    }
    return value;
  }
}
