package io.concordkv.server.metrics;

import java.math.BigDecimal;
import java.math.MathContext;

/// Builds a text in the format of Prometheus, version 0.0.4.
final class MetricsText {
  private static final int DIGITS = 15;

  private final StringBuilder text = new StringBuilder();

  /// Starts the samples of a metric.
  ///
  /// @param type `counter`, `gauge` or `histogram`
  void metric(String name, String type, String help) {
    text.append("# HELP ").append(name).append(' ').append(help).append('\n');
    text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
  }

  /// Adds a metric with one sample.
  void metric(String name, String type, String help, double value) {
    metric(name, type, help);
    sample(name, "", value);
  }

  /// Adds a metric with one sample.
  void metric(String name, String type, String help, long value) {
    metric(name, type, help);
    sample(name, "", value);
  }

  void counter(String name, String help, long value) {
    metric(name, "counter", help, value);
  }

  void gauge(String name, String help, long value) {
    metric(name, "gauge", help, value);
  }

  void histogram(String name, String help, DurationHistogram values) {
    metric(name, "histogram", help);
    values.write(this, name, "");
  }

  void sample(String name, String labels, long value) {
    text.append(name).append(labels).append(' ').append(value).append('\n');
  }

  void sample(String name, String labels, double value) {
    text.append(name).append(labels).append(' ').append(number(value)).append('\n');
  }

  /// Labels such as `{name="value"}`.
  static String labels(String... namesAndValues) {
    var labels = "";
    for (int i = 0; i < namesAndValues.length; i += 2) {
      labels = with(labels, namesAndValues[i], namesAndValues[i + 1]);
    }
    return labels;
  }

  static String with(String labels, String name, String value) {
    var escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    var label = name + "=\"" + escaped + "\"}";
    return labels.isEmpty() ? "{" + label : labels.substring(0, labels.length() - 1) + "," + label;
  }

  static String number(double value) {
    if (value == Math.rint(value) && Math.abs(value) < Long.MAX_VALUE) {
      return Long.toString((long) value);
    }
    return new BigDecimal(value, new MathContext(DIGITS)).stripTrailingZeros().toPlainString();
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
