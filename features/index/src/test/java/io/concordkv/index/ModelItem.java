package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.testkit.Gen;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A random JSON value with a field of each type. Fields may be missing or have several values.
///
/// @param times as written: with an offset, or in the zone of the query
/// @param place on a grid of whole degrees, so that no test depends on rounding; null: none
/// @param padding the number of spaces that enlarge the value
record ModelItem(
    String key,
    List<String> tags,
    List<BigDecimal> numbers,
    List<String> times,
    @Nullable GeoPoint place,
    List<String> words,
    int padding) {
  static final IndexSchema SCHEMA =
      new IndexSchema(
          IndexDeclaration.newBuilder()
              .addFields(field("tag", IndexField.Type.KEYWORD))
              .addFields(field("size.n", IndexField.Type.NUMBER))
              .addFields(field("at", IndexField.Type.TIME))
              .addFields(field("place", IndexField.Type.GEO))
              .addFields(field("text", IndexField.Type.TEXT))
              .build());

  static final List<String> TAGS = List.of("a", "ab", "abc", "b", "B", "é");
  static final List<String> WORDS = List.of("red", "reed", "green", "blue");

  /// From 2^53, neighboring integers have the same `double`.
  static final List<BigDecimal> NUMBERS =
      Stream.of(
              "-9007199254740993",
              "-9007199254740992",
              "-7",
              "-0.1",
              "0",
              "0.0000001",
              "0.1",
              "0.3",
              "2.5",
              "7",
              "1000000001",
              "9007199254740991",
              "9007199254740992",
              "9007199254740993",
              "9223372036854775807")
          .map(BigDecimal::new)
          .toList();

  /// Around the ends of days, weeks, quarters and years, and a change to summer time.
  static final List<String> TIMES =
      List.of(
          "1969-12-31T23:59:59.999Z",
          "1970-01-01T00:00:00Z",
          "2025-12-31T23:30:00Z",
          "2025-12-31T23:45:00",
          "2026-03-29T00:30:00Z",
          "2026-03-29T01:15:00",
          "2026-03-29T22:30:00Z",
          "2026-04-01T00:00:00+08:00",
          "2026-04-01T00:00:00",
          "2026-05-20T10:20:30Z");

  private static IndexField.Builder field(String path, IndexField.Type type) {
    return IndexField.newBuilder().setPath(path).setType(type);
  }

  static ModelItem draw(Gen gen, String key) {
    return new ModelItem(
        key,
        some(gen, TAGS),
        some(gen, NUMBERS),
        some(gen, TIMES),
        gen.oneIn(5) ? null : drawPlace(gen),
        gen.list(4, each -> each.oneOf(WORDS)),
        key.length() == 2 && gen.flag() ? 300_000 : 0);
  }

  static GeoPoint drawPlace(Gen gen) {
    return GeoPoint.newBuilder()
        .setLat(gen.between(-3, 3))
        .setLon(gen.oneOf(-179, -2, -1, 0, 1, 2, 179))
        .build();
  }

  private static <T> List<T> some(Gen gen, List<T> values) {
    return gen.list(2, each -> each.oneOf(values)).stream().distinct().toList();
  }

  static Instant instant(String time, ZoneId zone) {
    return time.endsWith("Z") || time.contains("+")
        ? OffsetDateTime.parse(time).toInstant()
        : LocalDateTime.parse(time).atZone(zone).toInstant();
  }

  List<Instant> instants(ZoneId zone) {
    return times.stream().map(time -> instant(time, zone)).toList();
  }

  /// The great-circle distance; infinite without a place.
  double metersFrom(GeoPoint point) {
    if (place == null) {
      return Double.POSITIVE_INFINITY;
    }
    double own = Math.toRadians(place.getLat());
    double other = Math.toRadians(point.getLat());
    double cosine =
        Math.sin(own) * Math.sin(other)
            + Math.cos(own)
                * Math.cos(other)
                * Math.cos(Math.toRadians(place.getLon() - point.getLon()));
    return 6_371_008.77 * Math.acos(Math.clamp(cosine, -1, 1));
  }

  Bytes value() {
    var point =
        place == null
            ? "null"
            : (words.size() % 2 == 0 ? "[%s,%s]" : "{\"lon\":%s,\"lat\":%s}")
                .formatted(place.getLon(), place.getLat());
    return Bytes.of(
        "{\"tag\":%s,\"size\":{\"n\":%s},\"at\":%s,\"place\":%s,\"text\":\"%s\"%s}"
            .formatted(
                json(tags, "\""),
                json(numbers, ""),
                json(times, "\""),
                point,
                String.join(" ", words),
                " ".repeat(padding)));
  }

  private static String json(List<?> values, String quote) {
    var texts = values.stream().map(value -> quote + value + quote).toList();
    return texts.size() == 1 ? texts.getFirst() : texts.toString();
  }
}
