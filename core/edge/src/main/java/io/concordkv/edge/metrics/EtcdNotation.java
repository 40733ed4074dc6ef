package io.concordkv.edge.metrics;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes samples with the Prometheus client, and restores the notation of etcd in its text.
///
/// The client writes `1.0` and `1.0E-4`, also in the label `le`. Prometheus 2 compares that label
/// as text, and scripts compare values with `1`.
final class EtcdNotation {
  private static final MathContext DIGITS = new MathContext(15);
  private static final String BOUND = "le=\"";
  private static final String UNTYPED = " untyped";

  private EtcdNotation() {}

  static String write(MetricSamples samples) {
    var out = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(out, samples.snapshots());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // Only a line feed ends a line: a label may contain a carriage return.
    return Stream.of(out.toString(StandardCharsets.UTF_8).split("\n"))
        .map(EtcdNotation::line)
        .collect(Collectors.joining("\n", "", "\n"));
  }

  private static String line(String line) {
    int value = line.lastIndexOf(' ') + 1;
    var series = line.substring(0, value);
    if (line.startsWith("#")) {
      return line.startsWith("# TYPE ") && line.endsWith(UNTYPED) ? series + "counter" : line;
    }
    if (line.startsWith("_bucket{", line.indexOf('{') - "_bucket".length())) {
      int bound = series.lastIndexOf(BOUND) + BOUND.length();
      var number = number(series.substring(bound, series.lastIndexOf('"')));
      series = series.substring(0, bound) + number + "\"} ";
    }
    return series + number(line.substring(value));
  }

  private static String number(String text) {
    if (text.endsWith("Inf") || text.equals("NaN")) {
      return text;
    }
    double value = Double.parseDouble(text);
    return value == Math.rint(value)
        ? Long.toString((long) value)
        : new BigDecimal(value, DIGITS).stripTrailingZeros().toPlainString();
  }
}
