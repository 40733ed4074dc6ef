package io.concordkv.bench.soak;

import java.util.Collections;
import java.util.List;
import java.util.Locale;

/// Draws each series over the rounds of a run, as SVG. Each axis starts at zero.
final class SoakChart {
  private static final int WIDTH = 720;
  private static final int HEIGHT = 90;
  private static final int MARGIN = 30;

  private SoakChart() {}

  static String draw(List<ResourceSeries> all) {
    var svg = new StringBuilder();
    add(
        svg,
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='13'>%n",
        WIDTH + 2 * MARGIN,
        all.size() * (HEIGHT + MARGIN) + MARGIN);
    svg.append("<rect width='100%' height='100%' fill='white'/>\n");
    for (int i = 0; i < all.size(); i++) {
      add(svg, "<g transform='translate(%d %d)'>", MARGIN, MARGIN + i * (HEIGHT + MARGIN));
      panel(svg, all.get(i).name, all.get(i).samples);
      svg.append("</g>\n");
    }
    return svg + "</svg>\n";
  }

  private static void panel(StringBuilder svg, String name, List<Double> samples) {
    double top = Collections.max(samples);
    add(svg, "<text y='-6'>%s: 0 to %.1f, over %d rounds</text>", name, top, samples.size());
    add(svg, "<rect width='%d' height='%d' fill='#f3f3f3'/>", WIDTH, HEIGHT);
    svg.append("<polyline fill='none' stroke='#1f5fbf' points='");
    for (int i = 0; i < samples.size(); i++) {
      add(
          svg,
          "%.1f,%.1f ",
          (double) WIDTH * i / Math.max(1, samples.size() - 1),
          HEIGHT * (1 - samples.get(i) / top));
    }
    svg.append("'/>");
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void add(StringBuilder svg, String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values));
  }
}
