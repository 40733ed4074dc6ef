package io.concordkv.inspection.load;

import io.concordkv.base.Bytes;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.metrics.CallCounts;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.ClusterEvent.Kind;
import io.concordkv.proto.v1.Latency;
import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.MetricsResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Reads the counters and the replicas of a member at each full second of the clock, and keeps its
/// samples and events. It also logs the events. It needs no quorum. Any thread may call it.
public final class LoadRecorder implements ServerFeature {
  private static final Span ALL_KEYS = Span.prefix(Bytes.EMPTY);
  private static final long SECOND_MILLIS = 1000;

  /// The load by method is that since the oldest of these readings: 50 to 60 seconds.
  private static final int READINGS = 6;

  private static final int READING_MILLIS = 10_000;

  /// A member with many replicas reads them less often, so that it stays idle without clients.
  private static final int REPLICAS_PER_SECOND = 50;

  private static final int MAX_VIEW_SECONDS = 10;

  private final Node node;
  private final MemberMetrics member;
  private final CallCounts calls;
  private final BiConsumer<Duration, Runnable> timer;
  private final LoadHistory history = new LoadHistory();
  private final EventRing events = new EventRing();
  private final ClusterChanges changes;
  private final EventLog log = new EventLog(LoadRecorder::write);
  private final ArrayDeque<LoadCounts> readings = new ArrayDeque<>();
  private LoadCounts last;
  private LoadSample replicas = LoadSample.getDefaultInstance();
  private int secondsToView;
  private boolean stopped;
  private @Nullable ClusterTasks tasks;
  private volatile boolean ready;

  /// Whether the member was ready at its last view. Earlier changes may come from a replayed log.
  private boolean wasReady;

  public LoadRecorder(
      Node node, MemberMetrics member, CallCounts calls, BiConsumer<Duration, Runnable> timer) {
    this.node = node;
    this.member = member;
    this.calls = calls;
    this.timer = timer;
    changes = new ClusterChanges(node.id(), this::add);
    node.defaultShard().whenReady(() -> ready = true);
    last = new LoadCounts(calls, member);
    readings.add(last);
  }

  private void add(ClusterEvent.Builder change) {
    var event = change.setObserver(node.id()).setTimeMillis(System.currentTimeMillis()).build();
    events.add(event);
    if (wasReady || event.getKind() == Kind.MEMBER || event.getKind() == Kind.ELECTION) {
      log.add(event, System.nanoTime());
    }
  }

  private static void write(boolean warning, String line) {
    LoggerFactory.getLogger(EventLog.class)
        .atLevel(warning ? Level.WARN : Level.INFO)
        .log("{}", line);
  }

  EventRing events() {
    return events;
  }

  /// The part of this member in a response, with histograms and without its name.
  MetricsResponse read(MetricsRequest request) {
    var answer =
        MetricsResponse.newBuilder()
            .setStepSeconds(LoadHistory.stepSeconds(request))
            .addMembers(history.read(request).setId(node.id()));
    if (request.getMethods()) {
      var oldest = oldestReading();
      answer.addAllMethods(new LoadCounts(calls, member).methodsSince(oldest));
    }
    return answer.build();
  }

  /// The syncs of the log in about the last minute.
  public Latency recentLogSyncs() {
    var oldest = oldestReading();
    return LatencyMessages.summary(new LoadCounts(calls, member).since(oldest).getLogSyncs());
  }

  private synchronized LoadCounts oldestReading() {
    return readings.getFirst();
  }

  /// Plans the first sample. Each sample plans the next.
  @Override
  public synchronized void start() {
    if (!stopped) {
      // A timer that is slightly early must not give two samples for one second.
      long now = System.currentTimeMillis();
      long next = nearestSecond(now) + SECOND_MILLIS;
      timer.accept(Duration.ofMillis(next - now), this::askNode);
    }
  }

  @Override
  public synchronized void stop() {
    stopped = true;
    log.flush();
  }

  private static long nearestSecond(long millis) {
    return (millis + SECOND_MILLIS / 10) / SECOND_MILLIS * SECOND_MILLIS;
  }

  private synchronized void askNode() {
    if (stopped) {
      return;
    }
    node.loop().inspect(this::record, Reply.from(_ -> start(), _ -> {}));
  }

  /// Returns false for a gap in the history. An exception on the loop would stop the member.
  private boolean record() {
    try {
      history.add(sample());
      return true;
    } catch (RuntimeException e) {
      LoggerFactory.getLogger(LoadRecorder.class).error("cannot take a sample of the load", e);
      return false;
    }
  }

  /// On the loop of the node.
  private synchronized LoadSample sample() {
    var counts = new LoadCounts(calls, member);
    var sample =
        counts
            .since(last)
            .setTimeMillis(nearestSecond(System.currentTimeMillis()))
            .setHeapUsedBytes(
                Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory())
            .setDefaultUsedBytes(node.defaultShard().status().databaseBytes())
            .setDefaultQuotaBytes(node.defaultShard().quotaBytes());
    last = counts;
    if (counts.millisSince(readings.getLast()) >= READING_MILLIS) {
      readings.add(counts);
    }
    if (readings.size() > READINGS) {
      readings.removeFirst();
    }
    if (--secondsToView <= 0) {
      secondsToView = Math.clamp(node.hosted().size() / REPLICAS_PER_SECOND, 1, MAX_VIEW_SECONDS);
      var sums = LoadSample.newBuilder();
      changes.see(view(sums));
      replicas = sums.build();
      var now =
          ClusterTasks.of(
              node.defaultShard().stateMachine().copies(), node.upgrade().rollbackFormat());
      if (wasReady && tasks != null) {
        now.report(tasks, this::add);
      }
      tasks = now;
      wasReady = ready;
    }
    log.tick(System.nanoTime());
    return sample.mergeFrom(replicas).build();
  }

  /// Reads the replicas, and adds their states to `sample`.
  private ClusterChanges.View view(LoadSample.Builder sample) {
    var state = node.defaultShard().stateMachine();
    var map = state.shardMap();
    var view =
        new ClusterChanges.View(new HashMap<>(), new HashSet<>(), new TreeSet<>(), new TreeMap<>());
    for (var each : state.members()) {
      view.names().put(each.id(), each.name());
      if (node.isConnected(each.id())) {
        view.connected().add(each.id());
      }
    }
    view.keyspaces().add(KeyspaceDescriptor.DEFAULT.name());
    map.keyspaces().forEach(keyspace -> view.keyspaces().add(keyspace.name()));
    for (var shard : node.hosted()) {
      var described = map.shard(shard.id());
      var keyspace =
          shard.id() == ShardMap.DEFAULT_SHARD
              ? KeyspaceDescriptor.DEFAULT
              : described == null || described.reserved()
                  ? null
                  : map.keyspace(described.keyspace());
      if (keyspace != null) {
        var facts = ShardFacts.of(shard, keyspace.name(), keyspace.isSharded());
        view.shards().put(shard.id(), facts);
        var store = shard.stateMachine().store();
        sample
            .setUsedBytes(sample.getUsedBytes() + shard.storedBytes())
            .setKeys(sample.getKeys() + store.count(ALL_KEYS))
            .setWatchers(sample.getWatchers() + shard.stateMachine().watches().watchers())
            .setLeaders(sample.getLeaders() + (facts.leader() == node.id() ? 1 : 0));
      }
    }
    return view;
  }
}
