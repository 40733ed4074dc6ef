package io.concordkv.bench.chart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Draws the rates of one run of `bench/run.sh` as multiples of those of etcd. It shows every rate
/// of the run, also the lower ones.
public final class RatioChart {
  private static final int WIDTH = 720;
  private static final int LEFT = 330;
  private static final int RIGHT = 60;
  private static final int TOP = 44;
  private static final int ROW = 22;

  // The columns of the table of workloads, and those of the table of new nodes.
  private static final int WORKLOAD_COLUMNS = 10;
  private static final int NEW_NODE_COLUMNS = 5;

  record Bar(String label, double ratio) {}

  private RatioChart() {}

  /// Arguments: the file with the output of the run, and the SVG file.
  public static void main(String[] arguments) throws IOException {
    try {
      if (arguments.length != 2 || !Files.isRegularFile(Path.of(arguments[0]))) {
        throw new IllegalArgumentException("give the file with the output of a run as RUN=file");
      }
      var bars = bars(Files.readAllLines(Path.of(arguments[0])));
      Files.writeString(Path.of(arguments[1]), svg(bars));
    } catch (IllegalArgumentException mistake) {
      System.err.println("chart: " + mistake.getMessage());
      System.exit(2);
    }
  }

  static List<Bar> bars(List<String> output) {
    var bars = new ArrayList<Bar>();
    boolean besideEtcd = false;
    for (var line : output) {
      var cells = line.strip().replaceAll("^\\|\\s*|\\s*\\|$", "").split("\\s*\\|\\s*", -1);
      besideEtcd |= line.contains("| etcd |");
      if (cells.length == WORKLOAD_COLUMNS && cells[2].equals("etcd")) {
        var clients = cells[1] + (cells[1].equals("1") ? " client" : " clients");
        bars.add(new Bar(cells[0] + ", " + clients, Double.parseDouble(cells[7])));
      } else if (cells.length == NEW_NODE_COLUMNS && cells[1].equals("puts/s")) {
        var label = cells[0].replaceFirst(".*(?=, seconds \\d)", "put on a new cluster");
        bars.add(new Bar(label, Double.parseDouble(cells[4])));
      }
      if (cells.length == WORKLOAD_COLUMNS && cells[9].matches("[1-9]\\d*")) {
        throw new IllegalArgumentException("calls have failed, so repeat the run: " + line);
      }
    }
    if (bars.isEmpty() || !besideEtcd) {
      throw new IllegalArgumentException(
          "the run has no rates beside etcd: repeat it with ETCD=path");
    }
    return bars;
  }

  static String svg(List<Bar> bars) {
    double highest = Math.max(1, bars.stream().mapToDouble(Bar::ratio).max().orElseThrow());
    double scale = (WIDTH - LEFT - RIGHT) / highest;
    int bottom = TOP + ROW * bars.size();
    var svg = new StringBuilder();
    add(
        svg,
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif'"
            + " font-size='13' fill='#1f2328'>",
        WIDTH,
        bottom + 28);
    add(svg, "<rect width='100%%' height='100%%' fill='white'/>");
    add(
        svg,
        "<text x='12' y='24' font-weight='bold'>Operations a second, as a multiple of etcd (three"
            + " members; higher is better)</text>");
    for (int i = 0; i < bars.size(); i++) {
      var bar = bars.get(i);
      int y = TOP + ROW * i;
      var label = bar.label.replace("&", "&amp;").replace("<", "&lt;");
      add(svg, "<text x='%d' y='%d' text-anchor='end'>%s</text>", LEFT - 8, y + 13, label);
      add(
          svg,
          "<rect x='%d' y='%d' width='%.0f' height='16' fill='%s'/>",
          LEFT,
          y,
          bar.ratio * scale,
          bar.ratio < 1 ? "#d08a2e" : "#2f6fb3");
      double end = LEFT + Math.max(1, bar.ratio) * scale;
      add(svg, "<text x='%.0f' y='%d'>%.2f</text>", end + 6, y + 13, bar.ratio);
    }
    add(svg, "<path d='M%.0f %dV%d' stroke='#1f2328'/>", LEFT + scale, TOP - 6, bottom);
    add(svg, "<text x='%.0f' y='%d' text-anchor='middle'>etcd</text>", LEFT + scale, bottom + 16);
    return svg.append("</svg>\n").toString();
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void add(StringBuilder svg, String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
