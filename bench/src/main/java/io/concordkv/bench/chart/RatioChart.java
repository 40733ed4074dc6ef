package io.concordkv.bench.chart;

import io.concordkv.bench.chart.EtcdRatios.Ratio;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/// Draws the [EtcdRatios] of a page or a run as bars on a logarithmic scale: to the right if
/// ConcordKV is better, and to the left if etcd is.
public final class RatioChart {
  private static final int WIDTH = 760;
  private static final int LABELS_END = 390;
  private static final int AXIS = 570;
  private static final int TOP = 52;
  private static final int ROW = 15;

  /// The length of a bar for each factor of two.
  private static final int DOUBLING = 30;

  /// Bars end at this factor. Their numbers show the real one.
  private static final double MAX_FACTOR = 24;

  private RatioChart() {}

  /// Arguments: the Markdown file with the tables, the SVG file, and optionally one for the
  /// [SummaryRatios].
  public static void main(String[] arguments) throws IOException {
    try {
      if (arguments.length < 2 || !Files.isRegularFile(Path.of(arguments[0]))) {
        throw new IllegalArgumentException("give the file with the output of a run as RUN=file");
      }
      var ratios = EtcdRatios.of(Files.readAllLines(Path.of(arguments[0])));
      Files.writeString(Path.of(arguments[1]), svg(ratios));
      if (arguments.length > 2) {
        Files.writeString(Path.of(arguments[2]), summarySvg(ratios));
      }
    } catch (IllegalArgumentException mistake) {
      System.err.println("chart: " + mistake.getMessage());
      System.exit(2);
    }
  }

  static String svg(List<Ratio> ratios) {
    return svg("All " + ratios.size() + " comparisons with etcd", ratios);
  }

  static String summarySvg(List<Ratio> all) {
    var ratios = SummaryRatios.of(all);
    return svg(ratios.size() + " of " + all.size() + " comparisons with etcd", ratios);
  }

  private static String svg(String title, List<Ratio> ratios) {
    var body = new StringBuilder();
    var section = "";
    int y = TOP;
    for (var ratio : ratios) {
      if (!ratio.section().equals(section)) {
        section = ratio.section();
        add(body, "<text x='12' y='%d' font-weight='bold'>%s</text>", y + 21, escaped(section));
        y += 28;
      }
      bar(body, ratio, y);
      y += ROW;
    }
    var svg = new StringBuilder();
    add(
        svg,
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' width='%d'"
            + " font-family='sans-serif' font-size='11' fill='#1f2328'>",
        WIDTH,
        y + 12,
        WIDTH);
    add(svg, "<rect width='100%%' height='100%%' fill='white'/>");
    add(svg, "<text x='12' y='22' font-size='14' font-weight='bold'>%s</text>", title);
    add(svg, "<text x='%d' y='44' text-anchor='end'>etcd is better by</text>", AXIS - 8);
    add(svg, "<text x='%d' y='44'>ConcordKV is better by</text>", AXIS + 8);
    add(svg, "<path d='M%d 34V%d' stroke='#1f2328'/>", AXIS, y);
    return svg.append(body).append("</svg>\n").toString();
  }

  private static void bar(StringBuilder svg, Ratio ratio, int y) {
    boolean wins = ratio.advantage() > 1;
    double factor = wins ? ratio.advantage() : 1 / ratio.advantage();
    double length = DOUBLING * Math.log(Math.min(factor, MAX_FACTOR)) / Math.log(2);
    add(
        svg,
        "<text x='%d' y='%d' text-anchor='end'>%s</text>",
        LABELS_END,
        y + 10,
        escaped(ratio.label()));
    add(
        svg,
        "<rect x='%.0f' y='%d' width='%.0f' height='12' fill='%s'/>",
        wins ? AXIS : AXIS - length,
        y,
        length,
        wins ? "#2f6fb3" : "#d08a2e");
    add(
        svg,
        "<text x='%.0f' y='%d' text-anchor='%s'>%.1f×</text>",
        wins ? AXIS + length + 4 : AXIS - length - 4,
        y + 10,
        wins ? "start" : "end",
        factor);
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void add(StringBuilder svg, String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
