package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.IndexField;
import java.io.ByteArrayInputStream;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.lucene.util.UnicodeUtil;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/// The declared fields of one value. JSON is read as a stream, so other parts take no memory.
///
/// A field with a wrong type, or beyond a limit, is invalid. Its usable values still count, as do
/// the other fields. A value is a `String`, a [GeoPoint], a [FieldTime], or a `Number` of
/// [OrderedNumbers].
final class ExtractedFields {
  /// Limit of a key and of a keyword.
  static final int MAX_TERM_BYTES = 4096;

  /// Limit of the text in all fields of a value.
  static final int MAX_TEXT_CHARS = 256 << 10;

  private static final int MAX_VALUES = 1024;
  private static final Set<String> PARTS_OF_PLACE =
      Set.of("lat", "lon", "lng", "long", "latitude", "longitude", "type", "coordinates");

  // A table of known names would keep those of users in memory.
  private static final JsonFactory JSON =
      JsonFactory.builder().disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  private final IndexSchema schema;
  private final List<List<Object>> values = new ArrayList<>();
  private final BitSet invalid = new BitSet();
  private final Set<Long> objectArrays = new TreeSet<>();
  private int textChars;

  /// The columns that got a value in the current array.
  private long filled;

  /// The columns whose path leads through a scalar, as `p.n` does in `{"p":"text"}`.
  private long blocked;

  /// The columns at or below a name with a dot, as in `{"p":"text","p.n":1}`. No scalar blocks
  /// them.
  private long dotted;

  private record Scalar(JsonToken kind, String text) {}

  ExtractedFields(IndexSchema schema, Bytes value) {
    this.schema = schema;
    boolean needsJson = false;
    for (var column : schema.columns()) {
      values.add(new ArrayList<>(1));
      needsJson |= !isRaw(column);
    }
    if (needsJson && !readJson(value)) {
      textChars = 0;
      values.forEach(List::clear);
      objectArrays.clear();
      schema.columns().forEach(column -> invalid.set(column.number(), !isRaw(column)));
    }
    invalid.or(BitSet.valueOf(new long[] {blocked & ~dotted}));
    for (var column : schema.columns()) {
      if (isRaw(column)) {
        var kind =
            column.is(IndexField.Type.NUMBER)
                ? JsonToken.VALUE_NUMBER_FLOAT
                : JsonToken.VALUE_STRING;
        add(column, new Scalar(kind, value.toUtf8()));
      }
    }
  }

  private static boolean isRaw(IndexSchema.Column column) {
    return column.path().equals(IndexSchema.WHOLE_VALUE) && !column.is(IndexField.Type.GEO);
  }

  List<Object> of(IndexSchema.Column column) {
    return values.get(column.number());
  }

  boolean isInvalid(IndexSchema.Column column) {
    return invalid.get(column.number());
  }

  /// For each array of several objects: the set of the columns with values in it.
  Set<Long> objectArrays() {
    return objectArrays;
  }

  List<String> texts(IndexSchema.Column column, ZoneId zone) {
    return of(column).stream()
        .map(value ->
            switch (value) {
              case Number number -> OrderedNumbers.text(number);
              case FieldTime time -> FieldTime.text(time.millisIn(zone, false), zone);
              case GeoPoint place ->
                  OrderedNumbers.text(place.getLat()) + "," + OrderedNumbers.text(place.getLon());
              default -> value.toString();
            })
        .toList();
  }

  private boolean readJson(Bytes value) {
    // Without its table of names, Jackson reads past the end of a slice of more than 8 KiB.
    var stream =
        new ByteArrayInputStream(value.sharedArray(), value.sharedOffset(), value.length());
    try (var json = JSON.createParser(ObjectReadContext.empty(), stream)) {
      if (json.nextToken() == null) {
        return false;
      }
      var _ = read(json, "", false);
      return json.nextToken() == null;
    } catch (RuntimeException _) {
      // No value may stop the index, whatever the parser throws for it.

      return false;
    }
  }

  /// Reads the current element, and adds it to the columns at its path.
  ///
  /// @param ofPlace whether the caller needs it as a part of a place
  private @Nullable Object read(JsonParser json, String path, boolean ofPlace) {
    var columns = schema.at(path);
    var kind = json.currentToken();
    if (kind == JsonToken.VALUE_NULL || (columns == null && !ofPlace)) {
      json.skipChildren();
      return null;
    }
    var here = Objects.requireNonNullElse(columns, List.<IndexSchema.Column>of());
    if (kind == JsonToken.START_ARRAY) {
      return readArray(json, path, ofPlace, here);
    }
    // A path that is a field itself may have scalars.
    if (kind.isScalarValue() && columns != null && columns.isEmpty()) {
      blocked |= schema.below(path);
    }
    Object element =
        kind == JsonToken.START_OBJECT
            ? readObject(json, path, !here.isEmpty())
            : new Scalar(kind, json.getString());
    for (var column : here) {
      boolean coordinate =
          column.is(IndexField.Type.GEO) && kind.isNumeric() && json.streamReadContext().inArray();
      if (!isRaw(column) && !coordinate) {
        add(column, element);
      }
    }
    return element;
  }

  /// Returns the first two numbers. For a place, two or three numbers are longitude, latitude and
  /// height.
  private List<Scalar> readArray(
      JsonParser json, String path, boolean ofPlace, List<IndexSchema.Column> here) {
    var pair = new ArrayList<Scalar>(2);
    long outer = filled;
    filled = 0;
    int elements = 0;
    int numbers = 0;
    int objects = 0;
    long own = 0;
    while (json.nextToken() != JsonToken.END_ARRAY) {
      elements++;
      objects += json.currentToken().isStructStart() ? 1 : 0;
      if (read(json, path, ofPlace) instanceof Scalar element
          && element.kind.isNumeric()
          && ++numbers <= 2) {
        pair.add(element);
      }
    }
    for (var column : here) {
      own |= column.bit();
      if (column.is(IndexField.Type.GEO) && numbers > 0) {
        boolean position = numbers == elements && (numbers == 2 || numbers == 3);
        add(column, position ? Map.of("lon", pair.get(0), "lat", pair.get(1)) : Map.of());
      }
    }
    if (objects > 1 && (filled & ~own) != 0) {
      objectArrays.add(filled & ~own);
    }
    filled |= outer;
    return numbers == elements ? pair : List.of();
  }

  private Map<String, Object> readObject(JsonParser json, String path, boolean mayBePlace) {
    var parts = new HashMap<String, Object>();
    for (var name = json.nextName(); name != null; name = json.nextName()) {
      json.nextToken();
      boolean needed = mayBePlace && PARTS_OF_PLACE.contains(name.toLowerCase(Locale.ROOT));
      var inner = path + "." + name;
      var columns = name.contains(".") ? schema.at(inner) : null;
      if (columns != null) {
        dotted |= schema.below(inner);
        columns.forEach(column -> dotted |= column.bit());
      }
      var part = read(json, inner, needed);
      if (needed && part != null) {
        parts.put(name.toLowerCase(Locale.ROOT), part);
      }
    }
    return parts;
  }

  private void add(IndexSchema.Column column, Object element) {
    if (of(column).size() == MAX_VALUES) {
      invalid.set(column.number());
      return;
    }
    var value =
        switch (element) {
          case Scalar scalar -> convert(column, scalar);
          case Map<?, ?> parts when column.is(IndexField.Type.GEO) -> place(parts);
          default -> null;
        };
    if (value == null) {
      invalid.set(column.number());
    } else {
      of(column).add(value);
      filled |= column.bit();
    }
  }

  private @Nullable Object convert(IndexSchema.Column column, Scalar scalar) {
    var text = scalar.text;
    boolean number = scalar.kind.isNumeric();
    return switch (column.type()) {
      case TEXT -> fitting(column, text);
      case KEYWORD ->
          UnicodeUtil.calcUTF16toUTF8Length(text, 0, text.length()) <= MAX_TERM_BYTES ? text : null;
      case NUMBER -> number ? OrderedNumbers.parse(text) : null;
      case TIME -> number ? FieldTime.ofMillis(text) : FieldTime.parse(text);
      case GEO, UNSPECIFIED, UNRECOGNIZED -> null;
    };
  }

  private String fitting(IndexSchema.Column column, String text) {
    int chars = Math.min(text.length(), MAX_TEXT_CHARS - textChars);
    textChars += chars;
    if (chars < text.length()) {
      invalid.set(column.number());
    }
    return text.substring(0, chars);
  }

  private static @Nullable GeoPoint place(Map<?, ?> parts) {
    if (parts.get("type") instanceof Scalar type
        && type.text.equalsIgnoreCase("Point")
        && parts.get("coordinates") instanceof List<?> pair
        && pair.size() == 2) {
      return place(pair.get(1), pair.get(0));
    }
    return place(first(parts, "lat", "latitude"), first(parts, "lon", "lng", "longitude", "long"));
  }

  private static @Nullable Object first(Map<?, ?> parts, String... names) {
    return Stream.of(names).filter(parts::containsKey).findFirst().map(parts::get).orElse(null);
  }

  private static @Nullable GeoPoint place(@Nullable Object latitude, @Nullable Object longitude) {
    double lat = degrees(latitude);
    double lon = degrees(longitude);
    return Math.abs(lat) <= 90 && Math.abs(lon) <= 180
        ? GeoPoint.newBuilder().setLat(lat).setLon(lon).build()
        : null;
  }

  private static double degrees(@Nullable Object part) {
    return part instanceof Scalar(var kind, var text) && kind.isNumeric()
        ? Double.parseDouble(text)
        : Double.NaN;
  }
}
