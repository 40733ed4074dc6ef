package io.concordkv.cli.print;

import io.concordkv.member.print.ShownText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// A table with borders, centered titles and cells at the right. Control characters in the cells
/// are visible escapes.
public final class TextTable {
  private final List<List<String>> rows = new ArrayList<>();

  public TextTable(String... columns) {
    rows.add(List.of(columns).stream().map(name -> name.toUpperCase(Locale.ROOT)).toList());
  }

  public TextTable row(Object... cells) {
    rows.add(List.of(cells).stream().map(String::valueOf).map(ShownText::of).toList());
    return this;
  }

  public void print(ResultOutput out) {
    var widths = new int[rows.getFirst().size()];
    for (var row : rows) {
      for (var i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    border(out, widths, "┌┬┐");
    line(out, widths, rows.getFirst(), true);
    border(out, widths, "├┼┤");
    rows.stream().skip(1).forEach(row -> line(out, widths, row, false));
    border(out, widths, "└┴┘");
  }

  private static void border(ResultOutput out, int[] widths, String corners) {
    var text = new StringBuilder().append(corners.charAt(0));
    for (var i = 0; i < widths.length; i++) {
      text.append("─".repeat(widths[i] + 2)).append(corners.charAt(i + 1 < widths.length ? 1 : 2));
    }
    out.line(text.toString());
  }

  private static void line(ResultOutput out, int[] widths, List<String> cells, boolean centered) {
    var text = new StringBuilder("│");
    for (var i = 0; i < widths.length; i++) {
      var space = widths[i] - cells.get(i).length();
      var left = centered ? space / 2 : space;
      text.append(" ".repeat(1 + left)).append(cells.get(i));
      text.append(" ".repeat(1 + space - left)).append('│');
    }
    out.line(text.toString());
  }
}
