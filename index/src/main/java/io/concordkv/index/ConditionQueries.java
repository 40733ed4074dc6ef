package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.IndexField;
import java.text.ParseException;
import java.util.List;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.LongPoint;
import org.apache.lucene.geo.GeoEncodingUtils;
import org.apache.lucene.geo.Polygon;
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
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/// Turns the conditions of one query into those of Lucene.
final class ConditionQueries {
  private static final int MAX_CONDITIONS = 128;
  private static final int MAX_DEPTH = 4;
  private static final int MAX_POLYGON_CHARS = 512 << 10;

  // Lucene parses GeoJSON by recursion, without a limit.
  private static final JsonFactory SHALLOW_JSON =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(32).build())
          .build();

  /// Estimated memory for each byte of a condition, such as the tree of the edges of a polygon.
  private static final int EXPANSION = 32;

  private final IndexSchema schema;
  private final QueryAllowance allowance;
  private final long matchBytes;
  private int conditions;

  /// @param matchBytes the memory of a set of documents
  ConditionQueries(IndexSchema schema, QueryAllowance allowance, long matchBytes) {
    this.schema = schema;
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
          "it may have 128 conditions, nested 4 deep: put values into one list");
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
      case POLYGON -> LatLonPoint.newPolygonQuery(place(path), polygons(condition.getPolygon()));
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

  private static Query anyOf(IndexSchema.Column column, List<String> values) {
    return column.is(IndexField.Type.KEYWORD)
        ? new TermInSetQuery(
            MultiTermQuery.CONSTANT_SCORE_REWRITE,
            column.name(),
            values.stream().map(BytesRef::new).toList())
        : LongPoint.newSetQuery(
            column.name(), values.stream().map(each -> number(column, each)).toList());
  }

  private static Query range(IndexSchema.Column column, FieldCondition.Interval range) {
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
    if (column.is(IndexField.Type.KEYWORD)) {
      var from = above ? Bytes.of(low).successor() : Bytes.of(low);
      var to = below ? Bytes.of(high) : Bytes.of(high).successor();
      return new TermRangesQuery(
          column.name(), List.of(new TermRange(from, high.isEmpty() ? null : to)));
    }
    return LongField.newRangeQuery(
        column.name(),
        low.isEmpty() ? Long.MIN_VALUE : number(column, low) + (above ? 1 : 0),
        high.isEmpty() ? Long.MAX_VALUE : number(column, high) - (below ? 1 : 0));
  }

  private static long number(IndexSchema.Column column, String text) {
    var number = OrderedNumbers.parse(column, text);
    if (number == null) {
      var example =
          column.is(IndexField.Type.TIME)
              ? "a time such as 2026-03-01 or 2026-03-01T12:00:00Z"
              : "a number such as 4.5";
      throw IndexSchema.badQuery(
          "%s needs %s, not %s"
              .formatted(IndexSchema.quoted(column.path()), example, IndexSchema.quoted(text)));
    }
    return number;
  }

  private static Polygon[] polygons(String geoJson) {
    if (geoJson.length() > MAX_POLYGON_CHARS) {
      throw IndexSchema.badQuery("a polygon may have 512 KiB: simplify it");
    }
    try (var json = SHALLOW_JSON.createParser(ObjectReadContext.empty(), geoJson)) {
      json.nextToken();
      json.skipChildren();
      return Polygon.fromGeoJSON(geoJson);
    } catch (ParseException | RuntimeException e) {
      throw IndexSchema.badQuery(
          "it needs one Polygon or MultiPolygon in GeoJSON: "
              + IndexSchema.shortened(String.valueOf(e.getMessage()), 200));
    }
  }
}
