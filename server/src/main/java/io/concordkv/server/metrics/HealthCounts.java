package io.concordkv.server.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/// The results of the probes of a member. Any thread may add one.
public final class HealthCounts {
  private final LongAdder successes = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final LabelCounts checks = new LabelCounts();

  /// The last result of each check, by its labels.
  private final Map<String, Boolean> latest = new ConcurrentSkipListMap<>();

  /// Counts an answer of `/health`.
  public void health(boolean healthy) {
    (healthy ? successes : failures).increment();
  }

  /// @param probe `livez` or `readyz`
  public void check(String probe, String name, boolean passed) {
    var status = passed ? "success" : "error";
    checks.add(MetricsText.labels("name", name, "status", status, "type", probe));
    latest.put(MetricsText.labels("name", name, "type", probe), passed);
  }

  void write(MetricsText text) {
    text.counter("etcd_server_health_success", "Positive answers of /health.", successes.sum());
    text.counter("etcd_server_health_failures", "Negative answers of /health.", failures.sum());
    checks.write(text, "etcd_server_healthchecks_total", "Checks of /livez and /readyz.");
    text.metric("etcd_server_healthcheck", "gauge", "Whether a check passed the last time.");
    latest.forEach(
        (labels, passed) -> text.sample("etcd_server_healthcheck", labels, passed ? 1 : 0));
  }
}
