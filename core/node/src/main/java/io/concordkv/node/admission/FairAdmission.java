package io.concordkv.node.admission;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.NodeComponent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Divides the time of a node between its keyspaces and their clients. On the loop.
///
/// All keyspaces share one loop and one log, which work in the order of arrival. A call waits there
/// for all work that was accepted before it. So a keyspace may have only a limited amount of work
/// in progress, and its other calls wait in front of the loop, where they delay nobody else.
///
/// 1. Each call has a weight in rows ([CallCost]). Calls of the cluster itself always pass.
/// 2. While a shard has few rows in progress, its calls start at once and are only counted.
/// 3. Otherwise the shard is busy. Its calls start while its keyspace has room in the
///    [AdmissionWindow] and in its rate limit. All keyspaces have the same window.
/// 4. The others wait in its [AdmissionQueue], or are rejected if they cannot start in time. They
///    start by hierarchical fair queuing ([FairQueue]): first among the shards, which divide the
///    weight of their keyspace, and then among the connections of a shard.
/// 5. A timer runs while a shard is busy. It adapts the window, and ends overdue waits.
///
/// Calls outside a shard only pass the rate limit ([#charge]). Raft, lease renewals and the calls
/// of operators never come here.
public final class FairAdmission implements NodeComponent {
  /// The number of keyspaces with counts of their own. Later ones share [#otherCounts].
  public static final int MAX_COUNTED_KEYSPACES = 256;

  /// The reason for rejecting a call of a connection with a long queue, while the loop is
  /// saturated. Its next calls would be rejected, too. Internal.
  public static final String CONNECTION_BACKLOG =
      "concordkv: the connection sends more calls than the member can serve. Reduce the load";

  private static final Duration TICK = Duration.ofMillis(1);

  /// The tick while no shard has much work in progress.
  private static final Duration SLOW_TICK = Duration.ofMillis(10);

  private static final long REPORT_NANOS = Duration.ofSeconds(30).toNanos();

  final Env env;
  final AdmissionWindow window;
  final int maxWaiting;
  final long maxWaitNanos;
  final FairQueue<AdmissionQueue> flows = new FairQueue<>(false);

  /// Whether queued calls are being started, so that a release does not recurse.
  boolean dispatching;

  /// The queues of [#charge], by keyspace.
  private final TreeMap<Integer, AdmissionQueue> rateQueues = new TreeMap<>();

  private final TreeMap<Integer, KeyspaceShare> keyspaces = new TreeMap<>();
  private final TreeMap<Integer, KeyspaceCounts> counted = new TreeMap<>();
  private final KeyspaceCounts others = new KeyspaceCounts();
  private final LinkedHashSet<AdmissionQueue> open = new LinkedHashSet<>();
  private final ArrayDeque<AdmissionQueue> busy = new ArrayDeque<>();

  /// The keyspace of the last call, or -1 before the first one.
  private int latestKeyspace = -1;

  /// The timer of the next tick, or null while no queue is busy.
  private @Nullable Timer timer;

  /// Whether that timer has the long delay.
  private boolean slow;

  private boolean closed;

  public FairAdmission(Env env, NodeConfig config) {
    this.env = env;
    window = new AdmissionWindow(env.clock().nanos());
    maxWaiting = config.maxPending();
    maxWaitNanos = config.requestTimeout().toNanos();
    counted.put(KeyspaceDescriptor.DEFAULT.id(), new KeyspaceCounts());
  }

  /// Returns the queue of a new shard of `keyspace`.
  ///
  /// @param backlog whether accepted work of the shard waits for its state machine or for workers.
  ///   If it is null, the queue only applies the rate limit
  public AdmissionQueue open(int keyspace, @Nullable BooleanSupplier backlog) {
    var share = keyspaces.computeIfAbsent(keyspace, KeyspaceShare::new);
    share.shards++;
    var queue = new AdmissionQueue(this, share, backlog);
    open.add(queue);
    return queue;
  }

  void closed(AdmissionQueue queue, KeyspaceShare keyspace) {
    open.remove(queue);
    if (--keyspace.shards == 0) {
      keyspaces.remove(keyspace.id);
      counted.remove(keyspace.id);
    }
  }

  /// Sets the rate limit of a keyspace with an open shard.
  public void limit(int keyspace, RateLimit limit) {
    var share = keyspaces.get(keyspace);
    if (share != null) {
      share.limit(limit, env.clock().nanos());
    }
  }

  /// Admits a call by the keyspace's rate limit alone, for calls that limit their own concurrency.
  /// The node needs no replica of the keyspace. Internal.
  ///
  /// @param keyspace the call's keyspace, or null if this node does not know it. `request` must
  ///   handle that case
  public <T> void charge(
      @Nullable KeyspaceDescriptor keyspace,
      CallCost cost,
      Reply<T> reply,
      Consumer<Reply<T>> request) {
    if (keyspace == null || closed) {
      request.accept(reply);
      return;
    }
    var queue = rateQueues.computeIfAbsent(keyspace.id(), id -> open(id, null));
    limit(keyspace.id(), keyspace.settings().rateLimit());
    queue.admit(cost, reply, request);
  }

  /// Applies changed limits and dropped keyspaces to the queues of [#charge]. Internal.
  public void update(ShardMap map) {
    for (int id : List.copyOf(rateQueues.keySet())) {
      var keyspace = map.keyspace(id);
      if (keyspace == null) {
        Objects.requireNonNull(rateQueues.remove(id)).close();
      } else {
        limit(id, keyspace.settings().rateLimit());
      }
    }
  }

  /// Fails the calls that wait in [#charge], because the node stops. Internal.
  @Override
  public void stop() {
    closed = true;
    rateQueues.values().forEach(AdmissionQueue::close);
    rateQueues.clear();
  }

  /// Starts the calls for which `queue` has room, each after those of shards that are earlier in
  /// the admission order.
  void dispatch(AdmissionQueue queue) {
    if (dispatching) {
      return;
    }
    dispatching = true;
    queue.expire();
    while (queue.canStart()) {
      nextUpTo(queue).startNext();
    }
    dispatching = false;
  }

  private AdmissionQueue nextUpTo(AdmissionQueue ready) {
    for (var flow : flows) {
      if (flow.owner.equals(ready) || flow.owner.canStart() || flow.owner.canCatchUp()) {
        return flow.owner;
      }
    }
    throw new IllegalStateException("a shard with queued calls has no flow");
  }

  /// Notes a call to `keyspace`, and returns its counts.
  KeyspaceCounts arrived(KeyspaceShare keyspace) {
    if (keyspace.id != latestKeyspace) {
      if (latestKeyspace >= 0) {
        window.contend(env.clock().nanos());
      }
      latestKeyspace = keyspace.id;
    }
    if (keyspace.counts == null) {
      keyspace.counts =
          counted.size() < MAX_COUNTED_KEYSPACES || counted.containsKey(keyspace.id)
              ? counted.computeIfAbsent(keyspace.id, _ -> new KeyspaceCounts())
              : others;
    }
    return keyspace.counts;
  }

  /// Gives `queue` the ticks until it is no longer busy.
  void follow(AdmissionQueue queue) {
    busy.add(queue);
    if (timer == null) {
      window.resume(env.clock().nanos());
      schedule(TICK);
    }
  }

  /// Ends a slow tick early, because a shard has much work in progress.
  void hurry() {
    if (slow && timer != null) {
      timer.cancel();
      schedule(TICK);
    }
  }

  private void schedule(Duration delay) {
    long dueNanos = env.clock().nanos() + delay.toNanos();
    slow = delay.equals(SLOW_TICK);
    timer = env.loop().after(delay, () -> tick(dueNanos));
  }

  private void tick(long dueNanos) {
    slow = false;
    long now = env.clock().nanos();
    window.tick(now, now - dueNanos, busy.stream().anyMatch(AdmissionQueue::wantsRoom));
    for (int left = busy.size(); left > 0; left--) {
      var queue = busy.removeFirst();
      if (queue.tick(now)) {
        busy.add(queue);
      }
    }
    if (busy.isEmpty()) {
      timer = null;
    } else {
      schedule(busy.stream().anyMatch(AdmissionQueue::isLoaded) ? TICK : SLOW_TICK);
    }
  }

  /// The counts by the id of the keyspace: those of the default one, and of others with calls.
  public SortedMap<Integer, KeyspaceCounts> counts() {
    return Collections.unmodifiableSortedMap(counted);
  }

  /// The sum for the keyspaces beyond [#MAX_COUNTED_KEYSPACES].
  public KeyspaceCounts otherCounts() {
    return others;
  }

  /// The overloads of the last 30 seconds, one for each keyspace, the longest wait first.
  public List<KeyspaceOverload> overloads() {
    long since = env.clock().nanos() - REPORT_NANOS;
    var named = new TreeSet<Integer>();
    return open.stream()
        .flatMap(queue -> Stream.ofNullable(queue.overloadSince(since)))
        .sorted(Comparator.comparingLong(KeyspaceOverload::waitMillis).reversed())
        .filter(overload -> named.add(overload.keyspace()))
        .toList();
  }
}
