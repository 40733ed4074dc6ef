package io.concordkv.node.admission;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The calls to one shard that are in flight or queued. On the loop.
///
/// Each call may wait for a time that follows from its deadline. It is rejected on arrival if its
/// expected wait is longer, and otherwise when that time has passed. A release starts instead.
///
/// Invariants:
/// - The queued calls of one connection start in order, except for an overdue release.
/// - A call that fails while it waits has had no effect.
/// - A shard with queued calls is busy, so it gets the ticks of [FairAdmission].
public final class AdmissionQueue {
  /// A call counts at most this much in the window. So a few large lists delay no other call.
  private static final long MAX_HELD_ROWS = AdmissionWindow.LARGE_ROWS / 16;

  /// The rows by which light connections may exceed the window.
  static final long MAX_LIGHT_ROWS = 256;

  /// A connection is light if others have this many times its load.
  private static final int LIGHT_FACTOR = 8;

  /// A larger call counts until the next task of the loop, even if it ends at once. Otherwise reads
  /// from memory would never fill the window.
  private static final long BRIEF_ROWS = 16;

  /// A backlog that lasts for this many ticks stops the shard from using a grown window.
  private static final int BACKLOG_TICKS = 3;

  /// The target for the wait during a flood, when a longer queue would only delay the recovery.
  private static final long FLOOD_WAIT_NANOS = 500_000_000;

  /// The time in which a report is not replaced by one of a much smaller load.
  private static final long REPORT_NANOS = 5_000_000_000L;

  /// The time for which an idle connection stays known, divided by the thousands of connections.
  private static final long KNOWN_NANOS = 60_000_000_000L;

  private static final class Connection {
    final FairQueue.Flow<Connection> flow = new FairQueue.Flow<>(this);
    final LinkedHashSet<Queued> calls = new LinkedHashSet<>();
    final String description;

    /// The cost of this connection's queued calls, in rows.
    long queuedRows;

    /// The rows that have arrived in the current period.
    long sentRows;

    /// The number of calls that have arrived.
    long sentCalls;

    /// The time at which the last call arrived.
    long sentNanos;

    Connection(String description) {
      this.description = description;
    }
  }

  /// @param first whether the connection was unknown before this call
  private record Queued(
      AdmittedCall<?> call,
      Connection from,
      boolean first,
      long arrivalNanos,
      long dueNanos,
      long number) {}

  final FairAdmission node;
  final KeyspaceShare keyspace;
  final FairQueue.Flow<AdmissionQueue> flow = new FairQueue.Flow<>(this);

  /// The objects of the open releases. A second release of one is an ordinary call.
  final Set<Object> releasing = new LinkedHashSet<>();

  private final @Nullable BooleanSupplier backlog;
  private final Clock clock;
  private final TreeMap<Long, Connection> connections = new TreeMap<>();
  private final FairQueue<Connection> flows = new FairQueue<>(true);
  private final TreeSet<Queued> queued =
      new TreeSet<>(Comparator.comparingLong(Queued::dueNanos).thenComparingLong(Queued::number));

  /// For small and large reads, and small and large writes.
  private final List<ServiceTime> services = Stream.generate(ServiceTime::new).limit(4).toList();

  /// The measurements since the queue became busy.
  private QueueLoad load = new QueueLoad(0);

  /// The number of queued calls so far, which orders them.
  private long arrivals;

  /// The cost of the queued calls, in rows.
  private long queuedRows;

  /// The number of queued calls that are the first of their connection.
  private int queuedFirstCalls;

  /// The cost of the calls in progress, in rows.
  private long heldRows;

  /// The part of `heldRows` whose calls have ended.
  private long endedRows;

  /// Whether the node's admission control tracks this queue. A quiet shard skips it.
  private boolean busy;

  /// Whether the task that starts queued calls is posted.
  private boolean resumeDue;

  private boolean closed;

  /// The consecutive ticks in which the shard has lagged, up to [#BACKLOG_TICKS].
  private int backlogTicks;

  /// The last overload, for the metrics and `concord doctor`, or null.
  private @Nullable KeyspaceOverload overload;

  /// The time of that overload.
  private long overloadNanos;

  /// The demand at that time, in rows.
  private long overloadRows;

  /// @param backlog whether accepted work of the shard waits. If it is null, the queue has no shard
  ///   and no window, and only applies the rate limit
  AdmissionQueue(FairAdmission node, KeyspaceShare keyspace, @Nullable BooleanSupplier backlog) {
    this.node = node;
    this.keyspace = keyspace;
    this.backlog = backlog;
    clock = node.env.clock();
  }

  /// Runs `request` as soon as it is admitted, and passes it the reply that it must complete. Fails
  /// `reply` with `TOO_MANY_REQUESTS` if the call cannot start in time. `reply` must run its tasks
  /// on the loop.
  public <T> void admit(CallCost cost, Reply<T> reply, Consumer<Reply<T>> request) {
    var caller = reply.caller();
    if (closed || caller.equals(Caller.CLUSTER)) {
      request.accept(reply);
      return;
    }
    var call = new AdmittedCall<>(this, cost, reply, request);
    boolean exceeds = !keyspace.hasTokens(keyspace.queuedCalls + 1, clock);
    boolean throttled = exceeds && !keyspace.limit().reportOnly();
    boolean forced = node.env.fault("admission/wait");
    if ((!busy && !exceeds && !forced && heldRows + cost.rows() < AdmissionWindow.SMALL_ROWS)
        || (throttled && caller.isCharged())) {
      call.start(null);
      return;
    }
    becomeBusy();
    if (throttled && call.needsToken()) {
      call.exceedRate();
    }
    var from =
        connections.computeIfAbsent(
            caller.connection(), _ -> new Connection(caller.describeClient()));
    from.sentRows += cost.rows();
    from.sentCalls++;
    from.sentNanos = clock.nanos();
    if (call.releases && from.calls.isEmpty()) {
      call.start(null);
    } else if (throttled || forced || !queued.isEmpty() || heldRows >= windowRows()) {
      enqueue(call, from);
      if (!forced) {
        node.dispatch(this);
      }
    } else if (service(call).isLoaded() && allowedWaitNanos(call) < 0) {
      reject(call);
    } else {
      flows.charge(from.flow, weight(call));
      start(call);
    }
  }

  private void becomeBusy() {
    if (!busy) {
      busy = true;
      keyspace.busyShards++;
      load = new QueueLoad(clock.nanos());
      node.follow(this);
    }
  }

  private ServiceTime service(AdmittedCall<?> call) {
    int kind = call.cost.kind() == CallCost.Kind.READ ? 0 : 2;
    return services.get(kind + (call.cost.rows() < BRIEF_ROWS ? 0 : 1));
  }

  /// The cost of a call among connections. A rate limit counts calls, so all calls above it cost
  /// the same. Otherwise large calls pay more for a row, so that small ones rarely wait for them.
  private static long weight(AdmittedCall<?> call) {
    long most = AdmissionWindow.LARGE_ROWS;
    long rows = call.exceeded ? most : Math.min(most, call.cost.rows());
    return rows < BRIEF_ROWS ? rows : LIGHT_FACTOR * rows;
  }

  /// A quarter of the time until the deadline is a reserve for the network and for wrong estimates.
  private long allowedWaitNanos(AdmittedCall<?> call) {
    long left = call.caller().remainingNanos();
    if (call.releases) {
      return Math.min(node.maxWaitNanos, left / 4);
    }
    long serviceNanos = service(call).expectedNanos(clock.nanos(), load.hasRejected());
    return Math.min(node.maxWaitNanos, left / 4 * 3 - serviceNanos);
  }

  /// Each queued call of a connection takes one round of all backlogged connections. A new
  /// connection waits for the other new ones, so one connection for each call gains nothing.
  private long expectedWaitNanos(Connection from) {
    long newcomers = from.sentCalls == 1 ? queuedFirstCalls : 0;
    long calls = Math.min(queued.size(), newcomers + (long) from.calls.size() * flows.size());
    long rows = Math.min(queuedRows, newcomers + from.queuedRows * flows.size());
    return Math.max(
        keyspace.refillNanos(1 + Math.min(keyspace.queuedCalls, calls * keyspace.busyShards)),
        heldRows >= windowRows() ? load.drainNanos(rows) : 0);
  }

  private void enqueue(AdmittedCall<?> call, Connection from) {
    long allowed = allowedWaitNanos(call);
    if (!call.releases) {
      long expected = expectedWaitNanos(from);
      boolean flooded =
          (load.isFlooded() || keyspace.isFlooded(clock.nanos())) && !call.caller().hasBegun();
      // Each queued new connection lengthens the round of the known ones.
      long target = from.sentCalls == 1 ? FLOOD_WAIT_NANOS / 4 : FLOOD_WAIT_NANOS;
      boolean full = queued.size() >= node.maxWaiting || (flooded && expected > target);
      boolean follows = !from.calls.isEmpty() || (from.sentCalls == 1 && queuedFirstCalls > 0);
      if (expected > allowed || (full && follows)) {
        boolean saturated = expected > FLOOD_WAIT_NANOS && !call.exceeded && node.window.isLate();
        reject(
            call,
            flooded && saturated
                ? FairAdmission.CONNECTION_BACKLOG
                : keyspace.rejectionReason(call.exceeded, clock));
        return;
      }
      // The estimate leaves out the round for which a connection's first call waits.
      allowed = flooded ? Math.min(allowed, 3 * FLOOD_WAIT_NANOS) : allowed;
    }
    long now = clock.nanos();
    var entry = new Queued(call, from, from.sentCalls == 1, now, now + allowed, arrivals++);
    if (queued.isEmpty()) {
      node.flows.add(flow);
    }
    if (from.calls.isEmpty()) {
      flows.add(from.flow);
    }
    queued.add(entry);
    from.calls.add(entry);
    count(entry, 1);
    call.counts.add(Count.DELAYED, 1);
    call.caller().markBegun();
    call.whenCancelled(() -> abandon(entry));
  }

  /// A client that gives up after a long wait has a deadline that the member does not know.
  private void abandon(Queued entry) {
    if (queued.contains(entry) && clock.nanos() - entry.arrivalNanos > FLOOD_WAIT_NANOS) {
      noteRejection(entry.call);
    }
    fail(entry, ErrorCode.CANCELED);
  }

  private void noteRejection(AdmittedCall<?> call) {
    load.rejected();
    if (call.exceeded) {
      keyspace.rejected(clock.nanos());
    }
  }

  private void count(Queued entry, int change) {
    queuedRows += change * entry.call.cost.rows();
    queuedFirstCalls += entry.first ? change : 0;
    entry.from.queuedRows += change * entry.call.cost.rows();
    keyspace.queuedCalls += entry.call.releases ? 0 : change;
    entry.call.counts.add(Count.WAITING, change);
  }

  /// Removes a call, if it is still queued, and passes it to `next`. Then starts the releases that
  /// have only waited for it.
  private void dequeue(Queued entry, Consumer<AdmittedCall<?>> next) {
    if (queued.contains(entry)) {
      next.accept(remove(entry));
      var rest = entry.from.calls;
      while (!closed && !rest.isEmpty() && rest.getFirst().call.releases) {
        start(remove(rest.getFirst()));
      }
    }
  }

  private AdmittedCall<?> remove(Queued entry) {
    queued.remove(entry);
    entry.from.calls.remove(entry);
    count(entry, -1);
    if (entry.from.calls.isEmpty()) {
      flows.remove(entry.from.flow);
    }
    if (queued.isEmpty()) {
      node.flows.remove(flow);
    }
    var call = entry.call;
    if (call.exceeded) {
      // The limit has caused this wait, even if it has room at the end of the period.
      keyspace.exceeded(clock.nanos());
    }
    long nanos = clock.nanos() - entry.arrivalNanos;
    load.waited(nanos);
    call.counts.add(Count.WAIT_NANOS, nanos);
    call.caller().delayed(RequestDelay.ADMISSION, nanos);
    return call;
  }

  private void fail(Queued entry, ErrorCode why) {
    dequeue(entry, call -> call.failed(new ConcordException(why)));
  }

  private void reject(AdmittedCall<?> call) {
    reject(call, keyspace.rejectionReason(call.exceeded, clock));
  }

  private void reject(AdmittedCall<?> call, String reason) {
    noteRejection(call);
    call.counts.add(Count.REFUSED, 1);
    call.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS, reason));
  }

  private void start(AdmittedCall<?> call) {
    if (call.cancelled()) {
      call.failed(new ConcordException(ErrorCode.CANCELED));
    } else {
      load.started(call.cost.rows());
      // Calls without a window may wait for locks, so their durations say nothing about the load.
      call.start(backlog == null || call.releases ? null : service(call));
    }
  }

  private long windowRows() {
    long rows = backlogTicks >= BACKLOG_TICKS ? node.window.leastRows() : node.window.rows();
    return Math.max(AdmissionWindow.SMALL_ROWS, rows / keyspace.busyShards);
  }

  private Queued next() {
    return flows.first().calls.getFirst();
  }

  private boolean isLight(Queued entry) {
    return flows.hasCredit(entry.from.flow, LIGHT_FACTOR * weight(entry.call));
  }

  /// Whether a call is queued, and the window and the rate limit have room for it.
  boolean canStart() {
    return !queued.isEmpty()
        && heldRows < windowRows() + (isLight(next()) ? MAX_LIGHT_ROWS : 0)
        && keyspace.permits(clock);
  }

  /// Whether the next call may exceed the window, so that small calls keep up with the calls of
  /// other shards that are larger than a window.
  boolean canCatchUp() {
    return next().call.cost.rows() < BRIEF_ROWS
        && heldRows < AdmissionWindow.LARGE_ROWS
        && keyspace.permits(clock);
  }

  void startNext() {
    var entry = next();
    var call = entry.call;
    if (isLight(entry)) {
      node.window.contend(clock.nanos());
    }
    flows.charge(entry.from.flow, weight(call));
    long rows = call.exceeded ? 1 : Math.min(AdmissionWindow.LARGE_ROWS, call.cost.rows());
    node.flows.charge(flow, rows * keyspace.busyShards);
    node.window.started(call.cost.rows());
    dequeue(entry, this::start);
  }

  /// Ends the wait of the calls whose time is up.
  void expire() {
    long now = clock.nanos();
    while (!queued.isEmpty() && now - queued.getFirst().dueNanos > 0) {
      var entry = queued.getFirst();
      dequeue(entry, entry.call.releases ? this::start : this::reject);
    }
  }

  private void resume() {
    heldRows -= endedRows;
    endedRows = 0;
    node.dispatch(this);
  }

  /// Counts a call in the window, and returns the rows to [#release].
  long hold(CallCost cost) {
    long rows = backlog == null ? 0 : Math.min(cost.rows(), MAX_HELD_ROWS);
    heldRows += rows;
    if (isLoaded()) {
      node.hurry();
    }
    return rows;
  }

  void release(long rows) {
    if (queued.isEmpty() && (rows < BRIEF_ROWS || !busy)) {
      heldRows -= rows;
      return;
    }
    endedRows += rows;
    node.window.ended(rows);
    // After calls that end at once, the next ones wait for a tick, so the loop reads its sockets.
    if (!resumeDue && !node.dispatching) {
      resumeDue = true;
      node.env
          .loop()
          .post(() -> {
            resumeDue = false;
            resume();
          });
    }
  }

  /// Whether the shard has enough work in flight to delay the loop.
  boolean isLoaded() {
    return heldRows >= AdmissionWindow.SMALL_ROWS;
  }

  /// Whether a larger window would let a call start.
  boolean wantsRoom() {
    return !queued.isEmpty()
        && backlogTicks < BACKLOG_TICKS
        && heldRows >= windowRows()
        && keyspace.permits(clock);
  }

  /// Does the periodic work. Returns whether the shard is still busy.
  boolean tick(long nowNanos) {
    if (closed) {
      return false;
    }
    boolean lags = backlog != null && backlog.getAsBoolean();
    backlogTicks = lags ? Math.min(BACKLOG_TICKS, backlogTicks + 1) : 0;
    resume();
    if (nowNanos - load.periodNanos < QueueLoad.PERIOD_NANOS) {
      return true;
    }
    endPeriod(nowNanos);
    if (queued.isEmpty() && !isLoaded() && endedRows == 0 && !load.hasRejected()) {
      busy = false;
      keyspace.busyShards--;
      backlogTicks = 0;
      connections.clear();
    }
    return busy;
  }

  private void endPeriod(long nowNanos) {
    boolean limited =
        keyspace.hasExceededSince(load.periodNanos)
            || (!queued.isEmpty() && !keyspace.permits(clock));
    long waitMillis = load.longestWaitNanos / 1_000_000;
    load.endPeriod(nowNanos);
    var all = connections.values();
    var demand =
        all.stream().mapToLong(AdmissionQueue::demand).filter(rows -> rows > 0).summaryStatistics();
    if (demand.getCount() > 1 && demand.getMin() * LIGHT_FACTOR <= demand.getMax()) {
      node.window.contend(nowNanos);
    }
    boolean overloaded = load.isSlow() || load.isFlooded();
    var busiest = all.stream().max(Comparator.comparingLong(AdmissionQueue::demand));
    // The last calls of a flood say nothing about its source.
    boolean fading = 2 * demand.getSum() < overloadRows && nowNanos - overloadNanos < REPORT_NANOS;
    if ((limited || overloaded) && demand.getCount() > 0 && !fading) {
      overloadRows = demand.getSum();
      // A limit that only reports is no reason for a wait.
      boolean byLimit = limited && !(keyspace.limit().reportOnly() && overloaded);
      overloadNanos = nowNanos;
      overload =
          new KeyspaceOverload(
              keyspace.id,
              byLimit ? keyspace.limit() : null,
              waitMillis,
              busiest.orElseThrow().description,
              (int) (100 * demand.getMax() / demand.getSum()));
    }
    long knownNanos = KNOWN_NANOS / (1 + all.size() / 1000);
    all.removeIf(each ->
        demand(each) == 0
            && nowNanos - each.sentNanos > knownNanos
            && (queued.isEmpty() || flows.isIdle(each.flow)));
    all.forEach(each -> each.sentRows = 0);
  }

  private static long demand(Connection connection) {
    return Math.max(connection.sentRows, connection.queuedRows);
  }

  /// The latest overload, if it has lasted until `nanos`.
  @Nullable KeyspaceOverload overloadSince(long nanos) {
    return overloadNanos - nanos >= 0 ? overload : null;
  }

  /// Fails the queued calls, because the shard stops. Later calls fail in the shard.
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    while (!queued.isEmpty()) {
      fail(queued.getFirst(), ErrorCode.STOPPED);
    }
    keyspace.busyShards -= busy ? 1 : 0;
    node.closed(this, keyspace);
  }
}
