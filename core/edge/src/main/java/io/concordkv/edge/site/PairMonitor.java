package io.concordkv.edge.site;

import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.StandbyStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports the state of the replication between primary and standby in the metrics and in the log,
/// on each member of both clusters.
final class PairMonitor implements MetricSource {
  private static final Logger LOG = LoggerFactory.getLogger(PairMonitor.class);

  /// A lasting problem is logged once in this time.
  private static final long REPEAT_NANOS = Duration.ofMinutes(1).toNanos();

  private final Standby standby;

  /// The latest state of the replication, or null.
  private volatile @Nullable Sample last;

  // While the lag or the silence is unknown, it grows from its last value, or from the start.
  private long copiedNanos = System.nanoTime();

  /// The time of the peer's last response.
  private long answeredNanos = copiedNanos;

  /// The warnings that the log has, so that each appears once.
  private List<String> warnings = List.of();

  /// Whether the last sample had a problem.
  private boolean failing;

  /// The time at which that problem was last logged.
  private long loggedNanos;

  private record Sample(StandbyStatus status, long lagNanos, long silentNanos) {}

  PairMonitor(Standby standby) {
    this.standby = standby;
  }

  /// Takes the next status. On the loop.
  void sample(Optional<StandbyStatus> recent) {
    long now = System.nanoTime();
    var paired = recent.filter(each -> !each.isWaiting());
    copiedNanos = since(now, paired.map(StandbyStatus::lagMillis).orElse(0L), copiedNanos);
    answeredNanos = since(now, paired.map(StandbyStatus::silentMillis).orElse(0L), answeredNanos);
    last =
        recent.map(each -> new Sample(each, now - copiedNanos, now - answeredNanos)).orElse(null);
    log(now, recent.map(StandbyStatus::problem).orElse(""));
  }

  private static long since(long nowNanos, long ageMillis, long otherwise) {
    return ageMillis < 0 ? otherwise : nowNanos - ageMillis * 1_000_000;
  }

  private void log(long now, String problem) {
    if (!problem.isEmpty() && (!failing || now - loggedNanos >= REPEAT_NANOS)) {
      LOG.warn("standby problem: {}", problem);
      loggedNanos = now;
    } else if (problem.isEmpty() && failing) {
      LOG.info("the standby problem has ended");
    }
    failing = !problem.isEmpty();
    var next = standby.warnings();
    next.stream().filter(each -> !warnings.contains(each)).forEach(LOG::warn);
    warnings = next;
  }

  @Override
  public void collect(MetricSamples out) {
    var known = last;
    if (known == null) {
      return;
    }
    out.flag(
        "concordkv_standby_has_problem",
        "Whether `concord standby status` names a problem.",
        !known.status.problem().isEmpty());
    if (!known.status.isWaiting()) {
      out.gauge(
          "concordkv_standby_lag_seconds",
          "Age of the newest state of the primary that the standby has.",
          known.lagNanos / 1e9);
      out.gauge(
          "concordkv_standby_silence_seconds",
          "Time since the last answer of the other cluster.",
          known.silentNanos / 1e9);
    }
  }
}
