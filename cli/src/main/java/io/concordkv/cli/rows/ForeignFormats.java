package io.concordkv.cli.rows;

import java.util.List;
import java.util.regex.Pattern;

/// Refuses text formats that an import cannot read. As CSV, each of them would pass as one column.
final class ForeignFormats {
  /// @param first matches the first line that is no comment
  /// @param most matches more than half of the lines
  private record Format(String name, String first, String most) {}

  private static final String YAML_LINE =
      "---( .*)?|%YAML.*|-( .*)?|[\\p{L}_\"'][^,;\\t|]*?:( .*)?";
  private static final String SETTING = "\\[[^,;\\t|]+]|(export )?[\\p{L}_][\\w.-]* *=.*";
  private static final List<Format> FORMATS =
      List.of(
          new Format("YAML", YAML_LINE, YAML_LINE + "|  .*"),
          new Format("XML or HTML", "<[?!\\p{L}].*", "\\s*<.*|.*>\\s*"),
          new Format(
              "INI, TOML or properties", "(?!sep=.\\W*$)(" + SETTING + ")", SETTING + "|  .*"),
          new Format(
              "a JSON array below a comment, or without objects",
              "\\[\\s*([-{\\[\"\\d].*)?",
              ".*"));

  private ForeignFormats() {}

  /// @param start the start of a file that is no JSON with objects
  static void refuse(String start) {
    var lines = start.lines().filter(line -> !line.matches("\\s*|(#|//|```).*")).toList();
    for (var format : FORMATS) {
      long fitting = lines.stream().filter(Pattern.compile(format.most).asMatchPredicate()).count();
      if (2 * fitting > lines.size() && lines.getFirst().matches(format.first)) {
        throw RowFile.invalid(
            "the file looks like %s. Convert it to CSV, JSON Lines, a JSON array of objects or GeoJSON. If it is CSV, add --format=csv"
                .formatted(format.name));
      }
    }
  }
}
