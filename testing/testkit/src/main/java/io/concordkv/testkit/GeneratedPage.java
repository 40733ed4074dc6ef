package io.concordkv.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A page of `docs/reference`. People write it up to a marker, and a test generates the rest.
/// `-Dgolden=write` stores that part; review the difference.
public final class GeneratedPage {
  public static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  private static final String MARKER_END = "-Dgolden=write. -->\n";
  private static final Pattern CODE_OR_FLAG =
      Pattern.compile("`[^`]*`|(?<![\\w-])--[a-z][a-z-]*|[<*]");

  private final Path file;
  private final List<String> lines = new ArrayList<>();

  public GeneratedPage(String name) {
    file = ROOT.resolve("docs/reference").resolve(name);
  }

  /// Returns the part that people write.
  public String introduction() throws IOException {
    var text = Files.readString(file);
    if (!text.contains(MARKER_END)) {
      throw new AssertionError(file + " lacks the marker that ends with " + MARKER_END);
    }
    return text.substring(0, text.indexOf(MARKER_END) + MARKER_END.length());
  }

  public void paragraph(String text) {
    lines.add("");
    lines.add(text);
  }

  public void code(String language, String text) {
    paragraph("```" + language + "\n" + text.stripTrailing() + "\n```");
  }

  public void table(String... columns) {
    lines.add("");
    row(columns);
    lines.add("|---".repeat(columns.length) + "|");
  }

  public void row(String... cells) {
    lines.add(
        Stream.of(cells)
            .map(cell -> cell.replace("|", "\\|"))
            .collect(Collectors.joining(" | ", "| ", " |")));
  }

  /// Turns plain text into Markdown, with its flags as code.
  public static String prose(String text) {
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

  public void check() throws IOException {
    var expected = introduction() + String.join("\n", lines) + "\n";
    if (System.getProperty("golden", "check").equals("write")) {
      Files.writeString(file, expected);
    }
    var wanted = expected.lines().toArray(String[]::new);
    var stored = Files.readAllLines(file).toArray(String[]::new);
    int line = Arrays.mismatch(wanted, stored);
    if (line >= 0) {
      throw new AssertionError(
          "%s differs in line %d; -Dgolden=write renews this page.\nexpected: %s\nfound: %s"
              .formatted(file, line + 1, lineOf(wanted, line), lineOf(stored, line)));
    }
  }

  private static String lineOf(String[] page, int line) {
    return line < page.length ? page[line] : "the end of the page";
  }
}
