package io.concordkv.edge.metrics;

import io.concordkv.base.metrics.Measure;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// The events that all shards of a node have reported, under the names of etcd. Any thread may call
/// it.
final class NodeMeasures {
  private static final double NANOS_PER_MILLI = 1e6;

  private final Map<Measure, Map<String, DurationHistogram>> values = new EnumMap<>(Measure.class);
  private final LongAdder slowApplies = new LongAdder();
  private final DurationHistogram savedSnapshots = buckets(Measure.SNAPSHOT_RECEIVED);

  /// The duration from which an applied entry counts as slow.
  private volatile long slowApplyNanos = Long.MAX_VALUE;

  /// The end of the last compaction, in seconds since 1970, or 0.
  private volatile long compactedSeconds;

  NodeMeasures() {
    for (var measure : Measure.values()) {
      values.put(measure, new ConcurrentHashMap<>());
    }
  }

  /// Changes that take longer than `nanos` count as slow.
  void slowAfter(long nanos) {
    slowApplyNanos = nanos;
  }

  void add(Measure measure, String label, long value) {
    of(measure, label).add(value);
    if ((measure == Measure.APPLIED || measure == Measure.REJECTED) && value > slowApplyNanos) {
      slowApplies.increment();
    } else if (measure == Measure.SNAPSHOT_RECEIVED) {
      savedSnapshots.add(value);
    } else if (measure == Measure.COMPACTED) {
      compactedSeconds = Instant.now().getEpochSecond();
    }
  }

  private Map<String, DurationHistogram> byLabel(Measure measure) {
    return values.getOrDefault(measure, Map.of());
  }

  private DurationHistogram of(Measure measure, String label) {
    var known = byLabel(measure).get(label);
    return known != null ? known : byLabel(measure).computeIfAbsent(label, _ -> buckets(measure));
  }

  /// The buckets of etcd; none for events that are only counted.
  private static DurationHistogram buckets(Measure measure) {
    return switch (measure) {
      case RANGE, APPLIED, REJECTED -> DurationHistogram.doubling(0.0001, 20);
      case LEASE_GRANTED -> DurationHistogram.doubling(1, 24, 1);
      case PURGE_PAUSE -> DurationHistogram.doubling(1, 13, NANOS_PER_MILLI);
      case COMPACTED -> DurationHistogram.doubling(100, 14, NANOS_PER_MILLI);
      case SNAPSHOT_SENT, SNAPSHOT_RECEIVED -> DurationHistogram.doubling(0.1, 10);
      default -> DurationHistogram.doubling(1, 0);
    };
  }

  private long count(Measure measure) {
    return byLabel(measure).values().stream().mapToLong(DurationHistogram::count).sum();
  }

  private long sum(Measure measure) {
    return of(measure, "").sum();
  }

  void collect(MetricSamples out) {
    operations(out);
    leases(out);
    compactions(out);
    snapshots(
        out,
        "send",
        "To",
        Measure.SNAPSHOT_SENDING,
        Measure.SNAPSHOT_SENT,
        Measure.SNAPSHOT_NOT_SENT);
    snapshots(
        out,
        "receive",
        "From",
        Measure.SNAPSHOT_RECEIVING,
        Measure.SNAPSHOT_RECEIVED,
        Measure.SNAPSHOT_NOT_RECEIVED);
    out.histogram(
        "etcd_snap_db_save_total_duration_seconds", "Time to store a snapshot.", savedSnapshots);
    out.gauge(
        "etcd_server_snapshot_apply_in_progress_total",
        "Received snapshots whose state is being loaded.",
        sum(Measure.SNAPSHOT_LOADING));
    out.counter(
        "concordkv_node_log_records_total",
        "Records appended to the log; each has a batch of entries or a commit index.",
        count(Measure.LOG_RECORD));
    out.counter(
        "concordkv_node_engine_writes_total",
        "Batches of applied entries written to engines.",
        count(Measure.ENGINE_WRITE));
    var help = "Steps that moved replicas of keyspaces led by this member.";
    byLabel(Measure.REPLICA_STEP)
        .forEach((step, steps) ->
            out.counter(
                "concordkv_node_reconciler_steps_total", help, steps.count(), "step", step));
  }

  private void operations(MetricSamples out) {
    out.counter("etcd_mvcc_put_total", "Applied puts.", count(Measure.PUT));
    out.gauge(
        "etcd_debugging_mvcc_total_put_size_in_bytes",
        "Keys and values of all applied puts.",
        sum(Measure.PUT));
    out.counter("etcd_mvcc_delete_total", "Applied deletions.", count(Measure.DELETE));
    out.counter("etcd_mvcc_txn_total", "Executed transactions.", count(Measure.TRANSACTION));
    out.counter(
        "etcd_mvcc_range_total",
        "Reads of a key or a range.",
        count(Measure.RANGE) + count(Measure.NESTED_RANGE));
    out.counter(
        "etcd_debugging_mvcc_events_total", "Events sent to watchers.", sum(Measure.WATCH_EVENTS));
    var help = "Duration of reads, without the wait for a quorum.";
    byLabel(Measure.RANGE)
        .forEach((success, each) ->
            out.histogram("etcd_server_range_duration_seconds", help, each, "success", success));
    changes(out, Measure.APPLIED, "true");
    changes(out, Measure.REJECTED, "false");
    out.counter(
        "etcd_server_slow_apply_total",
        "Changes that took longer than --warning-apply-duration.",
        slowApplies.sum());
    out.counter(
        "etcd_server_slow_read_indexes_total",
        "Reads that waited more than 500 ms for a quorum.",
        count(Measure.SLOW_READ_INDEX));
    out.counter(
        "etcd_server_read_indexes_failed_total",
        "Reads that found no quorum.",
        count(Measure.FAILED_READ_INDEX));
  }

  private void changes(MetricSamples out, Measure measure, String success) {
    var name = "etcd_server_apply_duration_seconds";
    var help = "Time to apply changes.";
    byLabel(measure)
        .forEach((kind, each) ->
            out.histogram(name, help, each, "op", kind, "success", success, "version", "v3"));
  }

  private void leases(MetricSamples out) {
    out.counter(
        "etcd_debugging_lease_granted_total", "Granted leases.", count(Measure.LEASE_GRANTED));
    out.counter(
        "etcd_debugging_lease_revoked_total", "Revoked leases.", count(Measure.LEASE_REVOKED));
    out.counter(
        "etcd_debugging_lease_renewed_total",
        "Renewals by this leader.",
        count(Measure.LEASE_RENEWED));
    out.counter(
        "etcd_debugging_server_lease_expired_total",
        "Leases that expired at this leader.",
        count(Measure.LEASE_EXPIRED));
    histogram(out, "etcd_debugging_lease_ttl_total", "TTLs of leases.", Measure.LEASE_GRANTED);
  }

  private void compactions(MetricSamples out) {
    var prefix = "etcd_debugging_mvcc_db_compaction_";
    out.counter(
        prefix + "keys_total", "Versions that compactions deleted.", sum(Measure.PURGED_VERSIONS));
    out.gauge(
        prefix + "last", "End of the last compaction, in seconds since 1970.", compactedSeconds);
    histogram(
        out,
        prefix + "pause_duration_milliseconds",
        "Delay of changes by a step of a compaction.",
        Measure.PURGE_PAUSE);
    histogram(
        out, prefix + "total_duration_milliseconds", "Duration of compactions.", Measure.COMPACTED);
  }

  private void snapshots(
      MetricSamples out, String verb, String label, Measure begun, Measure done, Measure failed) {
    var prefix = "etcd_network_snapshot_" + verb;
    for (var id : byLabel(begun).keySet()) {
      long complete = of(done, id).count();
      long abandoned = of(failed, id).count();
      long running = of(begun, id).count() - complete - abandoned;
      out.counter(prefix + "_success", "Complete snapshots between members.", complete, label, id);
      out.counter(
          prefix + "_failures", "Abandoned snapshots between members.", abandoned, label, id);
      out.gauge(prefix + "_inflights_total", "Snapshots in transfer.", running, label, id);
      out.histogram(
          prefix + "_total_duration_seconds", "Duration of snapshots.", of(done, id), label, id);
    }
  }

  private void histogram(MetricSamples out, String name, String help, Measure measure) {
    out.histogram(name, help, of(measure, ""));
  }
}
