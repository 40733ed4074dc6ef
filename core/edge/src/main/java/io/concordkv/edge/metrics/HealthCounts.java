package io.concordkv.edge.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// The results of the probes of a member. Any thread may add one.
public final class HealthCounts implements MetricSource {
  private final LongAdder successes = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final LabelCounts checks = new LabelCounts();

  /// The last result of each check, by its labels.
  private final Map<List<String>, Boolean> latest = new ConcurrentHashMap<>();

  /// Counts a response of `/health`.
  public void health(boolean healthy) {
    (healthy ? successes : failures).increment();
  }

  /// @param probe `livez` or `readyz`
  public void check(String probe, String name, boolean passed) {
    var status = passed ? "success" : "error";
    checks.add("name", name, "status", status, "type", probe);
    latest.put(List.of("name", name, "type", probe), passed);
  }

  @Override
  public void collect(MetricSamples out) {
    out.counter("etcd_server_health_success", "Successful /health checks.", successes.sum());
    out.counter("etcd_server_health_failures", "Failed /health checks.", failures.sum());
    checks.collect(out, "etcd_server_healthchecks_total", "Checks of /livez and /readyz.");
    var help = "Whether a check passed the last time.";
    latest.forEach((labels, passed) ->
        out.flag("etcd_server_healthcheck", help, passed, labels.toArray(String[]::new)));
  }
}
