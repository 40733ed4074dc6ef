package io.concordkv.edge.metrics;

import io.concordkv.base.metrics.Measure;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/// Measurements below the API: of the disk and of the connections to other members.
public final class MemberMetrics {
  private static final double FIRST_SYNC_SECONDS = 0.001;
  private static final int SYNC_BUCKETS = 14;
  private static final double FIRST_ROUND_TRIP_SECONDS = 0.0001;
  private static final int ROUND_TRIP_BUCKETS = 16;

  private final DurationHistogram logSyncs =
      DurationHistogram.doubling(FIRST_SYNC_SECONDS, SYNC_BUCKETS);
  private final DurationHistogram stateSyncs =
      DurationHistogram.doubling(FIRST_SYNC_SECONDS, SYNC_BUCKETS);
  private final LatencyCounts fineLogSyncs = new LatencyCounts();
  private final Map<Long, Peer> peers = new ConcurrentSkipListMap<>();
  private final DurationHistogram logWrites =
      DurationHistogram.doubling(FIRST_SYNC_SECONDS, SYNC_BUCKETS);
  private final LongAdder logBytes = new LongAdder();
  private final LongAdder lateHeartbeats = new LongAdder();
  private final NodeMeasures measures = new NodeMeasures();

  // Only the loop of the node uses these fields.
  private long ticks;

  /// Whether the current tick came late.
  private boolean tickIsLate;

  void measure(Measure measure, String label, long value) {
    if (measure == Measure.TICK) {
      ticks++;
      tickIsLate = value != 0;
    } else {
      measures.add(measure, label, value);
    }
  }

  NodeMeasures measures() {
    return measures;
  }

  void logWritten(long bytes, long nanos) {
    logBytes.add(bytes);
    logWrites.add(nanos);
  }

  /// This leader sends a heartbeat. A late tick counts once for each member. Call it on the loop.
  public void heartbeat(Peer to) {
    if (tickIsLate && to.lateTick != ticks) {
      to.lateTick = ticks;
      lateHeartbeats.increment();
    }
  }

  /// The durations of syncs of the log.
  public DurationHistogram logSyncs() {
    return logSyncs;
  }

  /// The durations of syncs of the log, in finer buckets than those of etcd.
  public LatencyCounts fineLogSyncs() {
    return fineLogSyncs;
  }

  /// The durations of syncs of the state.
  public DurationHistogram stateSyncs() {
    return stateSyncs;
  }

  public Peer peer(long member) {
    return peers.computeIfAbsent(member, _ -> new Peer());
  }

  /// The connection to another member.
  public static final class Peer {
    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder sentFrames = new LongAdder();
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder sentFailures = new LongAdder();
    private final DurationHistogram roundTrips =
        DurationHistogram.doubling(FIRST_ROUND_TRIP_SECONDS, ROUND_TRIP_BUCKETS);
    private final LongAdder disconnects = new LongAdder();
    private long lateTick;

    /// The member has closed its connection.
    public void disconnected() {
      disconnects.increment();
    }

    public void sent(long bytes) {
      sentBytes.add(bytes);
      sentFrames.increment();
    }

    public void received(long bytes) {
      receivedBytes.add(bytes);
    }

    /// Counts a message that cannot arrive.
    public void failed() {
      sentFailures.increment();
    }

    public void answered(long nanos) {
      roundTrips.add(nanos);
    }

    private void collect(MetricSamples out, String id) {
      out.counter(
          "concordkv_peer_sent_frames_total",
          "Frames sent to a member.",
          sentFrames.sum(),
          "To",
          id);
      var of = "etcd_network_peer_";
      out.counter(of + "sent_bytes_total", "Bytes sent to a member.", sentBytes.sum(), "To", id);
      out.counter(
          of + "received_bytes_total",
          "Bytes received from a member.",
          receivedBytes.sum(),
          "From",
          id);
      out.counter(
          of + "sent_failures_total", "Failed sends to a member.", sentFailures.sum(), "To", id);
      var time = "Heartbeat round-trip time.";
      out.histogram(of + "round_trip_time_seconds", time, roundTrips, "To", id);
    }
  }

  /// @param members all members of the cluster, also `self`
  void collect(MetricSamples out, long self, List<Long> members, List<Long> connected) {
    measures.collect(out);
    var disk = "etcd_disk_";
    out.histogram(disk + "wal_write_duration_seconds", "Duration of writes to the log.", logWrites);
    out.gauge(disk + "wal_write_bytes_total", "Bytes written to the log.", logBytes.sum());
    out.histogram(disk + "wal_fsync_duration_seconds", "Duration of syncs of the log.", logSyncs);
    out.histogram(
        disk + "backend_commit_duration_seconds", "Duration of syncs of the state.", stateSyncs);
    out.counter(
        "etcd_server_heartbeat_send_failures_total",
        "Heartbeats that this leader sent more than an interval too late.",
        lateHeartbeats.sum());
    for (long member : members) {
      var pair = new String[] {"Local", Long.toHexString(self), "Remote", Long.toHexString(member)};
      out.gauge("etcd_network_known_peers", "1 for each member of the cluster.", 1, pair);
      if (member != self) {
        out.flag(
            "etcd_network_active_peers",
            "Whether a member is connected.",
            connected.contains(member),
            pair);
        long disconnects = peer(member).disconnects.sum();
        out.counter(
            "etcd_network_disconnected_peers_total",
            "Lost connections to a member.",
            disconnects,
            pair);
      }
    }
    peers.keySet().retainAll(members);
    peers.forEach((member, peer) -> peer.collect(out, Long.toHexString(member)));
  }
}
