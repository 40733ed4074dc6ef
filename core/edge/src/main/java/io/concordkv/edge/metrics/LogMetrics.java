package io.concordkv.edge.metrics;

import io.concordkv.edge.audit.AuditLog;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The losses of the log of the process, and of the audit log of a server.
public final class LogMetrics implements MetricSource {
  private static final AtomicLong DROPPED_LINES = new AtomicLong();

  private final @Nullable AuditLog audit;

  /// @param audit the audit log, or null if the server has none
  public LogMetrics(@Nullable AuditLog audit) {
    this.audit = audit;
  }

  /// Any thread may call it.
  public static void countDroppedLine() {
    DROPPED_LINES.incrementAndGet();
  }

  @Override
  public void collect(MetricSamples out) {
    out.counter(
        "concordkv_log_dropped_lines_total",
        "Log lines that a blocked or failed output has not received.",
        DROPPED_LINES.get());
    out.counter(
        "concordkv_audit_lost_entries_total",
        "Entries that are missing in the audit log.",
        audit == null ? 0 : audit.lostEntries());
    out.flag(
        "concordkv_audit_failing",
        "Whether writes to the audit log fail or hang.",
        audit != null && audit.isFailing());
  }
}
