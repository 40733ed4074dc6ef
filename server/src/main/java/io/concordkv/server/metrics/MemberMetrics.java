package io.concordkv.server.metrics;

import io.concordkv.base.env.Measure;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;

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
  private final Map<Long, Peer> peers = new ConcurrentSkipListMap<>();
  private final Map<String, LongAdder> reconcilerSteps = new ConcurrentSkipListMap<>();
  private final DurationHistogram logWrites =
      DurationHistogram.doubling(FIRST_SYNC_SECONDS, SYNC_BUCKETS);
  private final LongAdder logBytes = new LongAdder();
  private final LongAdder lateHeartbeats = new LongAdder();
  private final NodeMeasures measures = new NodeMeasures();
  private volatile LongPredicate connected = _ -> false;

  // Only the loop of the node uses these fields.
  private long ticks;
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

  /// Sets the test whether there is a connection to a member. Any thread calls it.
  public void connectedWith(LongPredicate connected) {
    this.connected = connected;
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

  /// The durations of syncs of the state.
  public DurationHistogram stateSyncs() {
    return stateSyncs;
  }

  public Peer peer(long member) {
    return peers.computeIfAbsent(member, _ -> new Peer());
  }

  /// Counts a step that moves a replica of a keyspace.
  void reconciled(String step) {
    reconcilerSteps.computeIfAbsent(step, _ -> new LongAdder()).increment();
  }

  /// The connection to another member.
  public static final class Peer {
    private final LongAdder sentBytes = new LongAdder();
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
  }

  /// @param members all members of the cluster, also `self`
  void write(MetricsText text, long self, List<Long> members) {
    measures.write(text);
    text.histogram(
        "etcd_disk_wal_write_duration_seconds", "Duration of writes to the log.", logWrites);
    text.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the log.", logBytes.sum());
    text.counter(
        "etcd_server_heartbeat_send_failures_total",
        "Heartbeats that this leader sent more than an interval too late.",
        lateHeartbeats.sum());
    var others = members.stream().filter(member -> member != self).toList();
    pairs(text, "known_peers", "gauge", self, members, _ -> 1);
    pairs(text, "active_peers", "gauge", self, others, member -> connected.test(member) ? 1 : 0);
    pairs(
        text,
        "disconnected_peers_total",
        "counter",
        self,
        others,
        member -> peer(member).disconnects.sum());
    var log = "etcd_disk_wal_fsync_duration_seconds";
    text.metric(log, "histogram", "Duration of syncs of the log.");
    logSyncs.write(text, log, "");
    var state = "etcd_disk_backend_commit_duration_seconds";
    text.metric(state, "histogram", "Duration of syncs of the state.");
    stateSyncs.write(text, state, "");
    if (!reconcilerSteps.isEmpty()) {
      var steps = "concordkv_node_reconciler_steps_total";
      text.metric(steps, "counter", "Steps that moved replicas of keyspaces led by this member.");
      reconcilerSteps.forEach(
          (step, count) -> text.sample(steps, MetricsText.labels("step", step), count.sum()));
    }
    if (peers.isEmpty()) {
      return;
    }
    counter(text, "etcd_network_peer_sent_bytes_total", "To", peer -> peer.sentBytes);
    counter(text, "etcd_network_peer_received_bytes_total", "From", peer -> peer.receivedBytes);
    counter(text, "etcd_network_peer_sent_failures_total", "To", peer -> peer.sentFailures);
    var roundTrip = "etcd_network_peer_round_trip_time_seconds";
    text.metric(roundTrip, "histogram", "Time from a heartbeat to its answer.");
    peers.forEach((member, peer) -> peer.roundTrips.write(text, roundTrip, label("To", member)));
  }

  private static void pairs(
      MetricsText text,
      String end,
      String type,
      long self,
      List<Long> members,
      LongUnaryOperator value) {
    var name = "etcd_network_" + end;
    text.metric(name, type, "Connections with other members.");
    for (long member : members) {
      var labels = MetricsText.with(label("Local", self), "Remote", Long.toHexString(member));
      text.sample(name, labels, value.applyAsLong(member));
    }
  }

  private void counter(
      MetricsText text, String name, String label, Function<Peer, LongAdder> count) {
    text.metric(name, "counter", "Traffic with other members.");
    peers.forEach(
        (member, peer) -> text.sample(name, label(label, member), count.apply(peer).sum()));
  }

  private static String label(String name, long member) {
    return MetricsText.labels(name, Long.toHexString(member));
  }
}
