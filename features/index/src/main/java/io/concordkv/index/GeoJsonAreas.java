package io.concordkv.index;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.lucene.geo.Polygon;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/// Reads the polygons of a GeoJSON geometry, feature or collection (RFC 7946). It ignores heights
/// and properties.
final class GeoJsonAreas {
  private static final int MAX_CHARS = 512 << 10;
  private static final Set<String> MEMBERS =
      Set.of("type", "crs", "coordinates", "geometry", "geometries", "features");
  private static final JsonFactory SHALLOW_JSON =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(32).build())
          .build();

  private GeoJsonAreas() {}

  static Polygon[] parse(String text) {
    if (text.length() > MAX_CHARS) {
      throw IndexSchema.badQuery("a polygon may have at most 512 KiB: simplify it");
    }
    try (var json = SHALLOW_JSON.createParser(ObjectReadContext.empty(), text)) {
      require(json.nextToken() != null, "the text is empty");
      var polygons = polygons(read(json, false)).toArray(Polygon[]::new);
      require(json.nextToken() == null, "text follows the object");
      require(polygons.length > 0, "it has no polygon");
      return polygons;
    } catch (RuntimeException e) {
      throw IndexSchema.badQuery(
          "it needs a Polygon or MultiPolygon in GeoJSON: "
              + IndexSchema.shortened(String.valueOf(e.getMessage()), 200));
    }
  }

  /// @param whole whether objects keep all their members
  private static Object read(JsonParser json, boolean whole) {
    if (json.isExpectedStartArrayToken()) {
      var elements = new ArrayList<Object>(2);
      while (json.nextToken() != JsonToken.END_ARRAY) {
        elements.add(read(json, whole));
      }
      return elements;
    }
    if (json.isExpectedStartObjectToken()) {
      var members = new HashMap<String, Object>();
      for (var name = json.nextName(); name != null; name = json.nextName()) {
        if (json.nextToken() != JsonToken.VALUE_NULL && (MEMBERS.contains(name) || whole)) {
          members.put(name, read(json, whole || name.equals("crs")));
        } else {
          json.skipChildren();
        }
      }
      return members;
    }
    return json.currentToken().isNumeric()
        ? Double.valueOf(json.getDoubleValue())
        : json.getString();
  }

  private static Stream<Polygon> polygons(@Nullable Object element) {
    if (!(element instanceof Map<?, ?> object)) {
      throw new IllegalArgumentException("expected an object");
    }
    // Files from before the RFC may name other coordinates than degrees.
    var crs = Objects.toString(object.get("crs"), "CRS84");
    require(crs.contains("CRS84") || crs.contains("4326"), "its crs must be WGS 84");
    var type = String.valueOf(object.get("type"));
    return switch (type.toLowerCase(Locale.ROOT)) {
      case "polygon" -> Stream.of(polygon(object.get("coordinates")));
      case "multipolygon" -> list(object.get("coordinates")).stream().map(GeoJsonAreas::polygon);
      case "feature" -> Stream.ofNullable(object.get("geometry")).flatMap(GeoJsonAreas::polygons);
      case "featurecollection" ->
          list(object.get("features")).stream().flatMap(GeoJsonAreas::polygons);
      case "geometrycollection" ->
          list(object.get("geometries")).stream().flatMap(GeoJsonAreas::polygons);
      default -> throw new IllegalArgumentException("the type " + type + " is not an area");
    };
  }

  private static Polygon polygon(@Nullable Object coordinates) {
    var rings = list(coordinates);
    require(!rings.isEmpty(), "a polygon has no ring");
    return ring(
        rings.getFirst(), rings.stream().skip(1).map(GeoJsonAreas::ring).toArray(Polygon[]::new));
  }

  private static Polygon ring(Object positions, Polygon... holes) {
    return new Polygon(degrees(positions, 1), degrees(positions, 0), holes);
  }

  private static double[] degrees(Object positions, int axis) {
    return list(positions).stream()
        .map(GeoJsonAreas::list)
        .mapToDouble(position -> {
          require(
              position.size() >= 2 && position.get(axis) instanceof Double,
              "a position is [longitude, latitude]");
          return (Double) position.get(axis);
        })
        .toArray();
  }

  private static List<?> list(@Nullable Object element) {
    if (element instanceof List<?> list) {
      return list;
    }
    throw new IllegalArgumentException("an array is missing");
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }
}
