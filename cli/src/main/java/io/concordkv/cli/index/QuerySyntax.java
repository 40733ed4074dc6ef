package io.concordkv.cli.index;

import io.concordkv.base.text.FileText;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.HitOrder;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Parses the values of the options of queries.
final class QuerySyntax {
  private static final Pattern COMPARISON =
      Pattern.compile("(?s)(.+?)(!=|<>|\\^=|>=|<=|==|=|>|<)(.*)");
  private static final Pattern ITEM =
      Pattern.compile("\\G\\s*+(?:\"((?:[^\"]++|\"\")*+)\"\\s*|'([^']*+)'\\s*|([^,]*+))(,|\\z)");
  private static final Pattern DISTANCE = Pattern.compile("(.*?)\\s*(km|mi|ft|m)");
  private static final Map<String, Double> METERS =
      Map.of("m", 1.0, "km", 1000.0, "mi", 1609.344, "ft", 0.3048);
  private static final int MAX_POLYGON_BYTES = 512 << 10;

  private QuerySyntax() {}

  /// `FIELD:SUFFIX`. The suffix is empty without a colon.
  record Suffixed(String field, String suffix) {}

  static Suffixed suffixed(String text) {
    return splitAt(text, text.lastIndexOf(':'));
  }

  private static Suffixed splitAt(String text, int colon) {
    return colon < 0
        ? new Suffixed(text.strip(), "")
        : new Suffixed(text.substring(0, colon).strip(), text.substring(colon + 1).strip());
  }

  /// Items between commas. Quotes keep commas and outer spaces.
  static List<String> list(String text) {
    var items = new ArrayList<String>();
    var item = ITEM.matcher(text);
    while (item.find()) {
      items.add(
          item.group(1) != null
              ? item.group(1).replace("\"\"", "\"")
              : item.group(2) != null ? item.group(2) : item.group(3).strip());
      if (item.group(4).isEmpty()) {
        break;
      }
    }
    return items;
  }

  static FieldCondition where(String text) {
    // `concord shell` and the prompt of Windows keep quotes inside a word.
    var parts = COMPARISON.matcher(text.replaceFirst("(?s)^(['\"])(.*)\\1$", "$2"));
    if (!parts.matches()) {
      throw bad(
          text,
          "a condition such as kind=cafe,bar or 'rating>=4'. A shell needs quotes around > and <");
    }
    var field = parts.group(1).strip();
    var values = list(parts.group(3));
    var single = values.size() == 1 ? values.getFirst() : parts.group(3).strip();
    if (single.isEmpty() && List.of("^=", ">=", "<=", ">", "<").contains(parts.group(2))) {
      throw bad(text, "a condition with a value. For all keys with the field, use --has");
    }
    return switch (parts.group(2)) {
      case "!=", "<>" -> FieldConditions.not(FieldConditions.isAnyOf(field, values));
      case "^=" -> FieldConditions.startsWith(field, single);
      case ">=" -> FieldConditions.atLeast(field, single);
      case "<=" -> FieldConditions.atMost(field, single);
      case ">" -> FieldConditions.above(field, single);
      case "<" -> FieldConditions.below(field, single);
      default -> FieldConditions.isAnyOf(field, values);
    };
  }

  static FieldCondition within(String text) {
    var parts = coordinates(text, "LAT,LON,DISTANCE");
    var distance = DISTANCE.matcher(parts.get(2).toLowerCase(Locale.ROOT));
    if (!distance.matches()) {
      throw bad(parts.get(2), "a distance with the unit m, km, mi or ft");
    }
    return FieldConditions.within(
        suffixed(text).field,
        number(parts.get(0)),
        number(parts.get(1)),
        number(distance.group(1)) * Objects.requireNonNull(METERS.get(distance.group(2))));
  }

  static FieldCondition box(String text) {
    var sides =
        coordinates(text, "SOUTH,WEST,NORTH,EAST").stream()
            .mapToDouble(QuerySyntax::number)
            .toArray();
    return FieldConditions.inBox(suffixed(text).field, sides[0], sides[1], sides[2], sides[3]);
  }

  static HitOrder nearest(String text) {
    var parts = coordinates(text, "LAT,LON");
    return HitOrder.newBuilder()
        .setField(suffixed(text).field)
        .setNearest(GeoPoint.newBuilder().setLat(number(parts.get(0))).setLon(number(parts.get(1))))
        .build();
  }

  static HitOrder order(String text) {
    var parts = suffixed(text);
    boolean descending = parts.suffix.matches("(?i)desc(end(ing)?)?");
    return HitOrder.newBuilder()
        .setField(
            descending || parts.suffix.matches("(?i)asc(end(ing)?)?") ? parts.field : text.strip())
        .setDescending(descending)
        .build();
  }

  private static List<String> coordinates(String text, String form) {
    var parts = list(suffixed(text).suffix);
    if (parts.size() != list(form).size()) {
      throw bad(text, "FIELD:" + form + ", with a point before decimals");
    }
    return parts;
  }

  static FieldCondition polygon(String text) {
    // Both the field and the polygon can have colons.
    var parts =
        IntStream.range(0, text.length())
            .filter(i -> text.charAt(i) == ':')
            .mapToObj(colon -> splitAt(text, colon))
            .filter(each -> each.suffix.startsWith("{") || new File(each.suffix).exists())
            .findFirst()
            .orElseGet(() -> splitAt(text, text.indexOf(':')));
    if (parts.suffix.isEmpty()) {
      throw bad(text, "FIELD:FILE, or FIELD: and GeoJSON");
    }
    return FieldConditions.inPolygon(
        parts.field, parts.suffix.startsWith("{") ? parts.suffix : read(parts.suffix));
  }

  private static String read(String file) {
    try (var in = new FileInputStream(file)) {
      var bytes = in.readNBytes(MAX_POLYGON_BYTES + 1);
      if (bytes.length > MAX_POLYGON_BYTES) {
        throw new CommandFailure(
            ExitCode.INVALID_INPUT, "a polygon may have at most 512 KiB: simplify " + file);
      }
      return FileText.decode(bytes);
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.IO, "cannot read the polygon: " + e.getMessage());
    }
  }

  static double number(String text) {
    try {
      return new BigDecimal(text).doubleValue();
    } catch (NumberFormatException _) {
      throw bad(text, "a number");
    }
  }

  static CommandFailure bad(String text, String expected) {
    return new CommandFailure(
        ExitCode.BAD_ARGUMENTS, "cannot use \"" + ShownText.of(text) + "\": expected " + expected);
  }
}
