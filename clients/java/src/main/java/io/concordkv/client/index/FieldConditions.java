package io.concordkv.client.index;

import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.GeoPoint;
import java.util.Collection;
import java.util.List;

/// The conditions of queries. A value is a string, a number, a boolean, an `Instant`, an
/// `OffsetDateTime` or a `LocalDate`. Values need no escaping.
public final class FieldConditions {
  private FieldConditions() {}

  /// The field has one of the values.
  public static FieldCondition is(String field, Object... values) {
    return isAnyOf(field, List.of(values));
  }

  /// Matches if the field equals one of the values.
  public static FieldCondition isAnyOf(String field, Collection<?> values) {
    return on(field)
        .setAnyOf(
            FieldCondition.Values.newBuilder()
                .addAllValues(values.stream().map(Object::toString).toList()))
        .build();
  }

  /// Matches if the field is greater than or equal to `value`.
  public static FieldCondition atLeast(String field, Object value) {
    return on(field).setRange(interval().setAtLeast(value.toString())).build();
  }

  /// Matches if the field is strictly greater than `value`.
  public static FieldCondition above(String field, Object value) {
    return on(field).setRange(interval().setAbove(value.toString())).build();
  }

  /// Matches if the field is less than or equal to `value`.
  public static FieldCondition atMost(String field, Object value) {
    return on(field).setRange(interval().setAtMost(value.toString())).build();
  }

  /// Matches if the field is strictly less than `value`.
  public static FieldCondition below(String field, Object value) {
    return on(field).setRange(interval().setBelow(value.toString())).build();
  }

  /// Matches if a keyword field has the prefix `start`.
  public static FieldCondition startsWith(String field, String start) {
    return on(field).setStartsWith(start).build();
  }

  /// Matches if the field has an indexed value.
  public static FieldCondition exists(String field) {
    return on(field).setExists(true).build();
  }

  /// A field of the key could not be indexed.
  public static FieldCondition invalid() {
    return on("").setInvalid(true).build();
  }

  /// Matches if a geo field is at most `meters` from a point, which is given in degrees.
  public static FieldCondition within(String field, double lat, double lon, double meters) {
    var center = GeoPoint.newBuilder().setLat(lat).setLon(lon);
    return on(field)
        .setCircle(FieldCondition.Circle.newBuilder().setCenter(center).setMeters(meters))
        .build();
  }

  /// Matches if a geo field is inside a box, which is given in degrees. If `west` is greater than
  /// `east`, the box crosses the date line.
  public static FieldCondition inBox(
      String field, double south, double west, double north, double east) {
    return on(field)
        .setBox(
            FieldCondition.Box.newBuilder()
                .setSouth(south)
                .setWest(west)
                .setNorth(north)
                .setEast(east))
        .build();
  }

  /// Matches if a geo field is inside an area.
  ///
  /// @param geoJson a Polygon or MultiPolygon
  public static FieldCondition inPolygon(String field, String geoJson) {
    return on(field).setPolygon(geoJson).build();
  }

  /// Matches if at least one of the conditions does.
  public static FieldCondition either(FieldCondition... conditions) {
    return on("")
        .setEither(FieldCondition.Alternatives.newBuilder().addAllConditions(List.of(conditions)))
        .build();
  }

  /// Negates a condition. The negation also matches keys that lack the field.
  public static FieldCondition not(FieldCondition condition) {
    return condition.toBuilder().setNegated(!condition.getNegated()).build();
  }

  private static FieldCondition.Builder on(String field) {
    return FieldCondition.newBuilder().setField(field);
  }

  private static FieldCondition.Interval.Builder interval() {
    return FieldCondition.Interval.newBuilder();
  }
}
