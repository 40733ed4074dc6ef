package io.concordkv.cli.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A page of `docs/reference`. People write it up to a marker, and a test generates the rest.
/// `-Dgolden=write` stores that part; review the difference.
final class GeneratedPage {
  static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  private static final String MARKER_END = "-Dgolden=write. -->\n";
  private static final Pattern CODE_OR_FLAG =
      Pattern.compile("`[^`]*`|(?<![\\w-])--[a-z][a-z-]*|[<*]");

  private final Path file;
  private final List<String> lines = new ArrayList<>();

  GeneratedPage(String name) {
    file = ROOT.resolve("docs/reference").resolve(name);
  }

  /// Returns the part that people write.
  String introduction() throws IOException {
    var text = Files.readString(file);
    assertThat(text).contains(MARKER_END);
    return text.substring(0, text.indexOf(MARKER_END) + MARKER_END.length());
  }

  void paragraph(String text) {
    lines.add("");
    lines.add(text);
  }

  void code(String language, String text) {
    paragraph("```" + language + "\n" + text.stripTrailing() + "\n```");
  }

  void table(String... columns) {
    lines.add("");
    row(columns);
    lines.add("|---".repeat(columns.length) + "|");
  }

  void row(String... cells) {
    lines.add(
        Stream.of(cells)
            .map(cell -> cell.replace("|", "\\|"))
            .collect(Collectors.joining(" | ", "| ", " |")));
  }

  /// Turns plain text into Markdown, with its flags as code.
  static String prose(String text) {
    return CODE_OR_FLAG
        .matcher(text)
        .replaceAll(found ->
            Matcher.quoteReplacement(
                switch (found.group().charAt(0)) {
                  case '`' -> found.group();
                  case '-' -> "`" + found.group() + "`";
                  default -> "\\" + found.group();
                }));
  }

  void check() throws IOException {
    var expected = introduction() + String.join("\n", lines) + "\n";
    if (System.getProperty("golden", "check").equals("write")) {
      Files.writeString(file, expected);
    }
    assertThat(file).as("-Dgolden=write renews this page").hasContent(expected);
  }
}
