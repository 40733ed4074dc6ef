package io.concordkv.node.admission;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Result;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.ForwardingReply;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The calls to one shard that are in progress or wait for their turn. On the loop.
///
/// Invariants:
/// - The calls of one connection start in the order of their arrival.
/// - A call that fails while it waits has had no effect.
/// - A shard with waiting calls is busy, so it gets the ticks of [FairAdmission].
public final class AdmissionQueue {
  /// A call counts at most this much in the window. So a few large lists delay no other call.
  private static final long MAX_HELD_ROWS = AdmissionWindow.LARGE_ROWS / 16;

  /// The rows in progress of calls that have passed a full window.
  static final long MAX_LIGHT_ROWS = 256;

  /// A larger call counts until the next task of the loop, even if it ends at once. Otherwise reads
  /// from memory would never fill the window.
  private static final long BRIEF_ROWS = 16;

  /// A large answer counts until it has left, but a slow client gets only this much time.
  private static final Duration SEND_TIME = Duration.ofMillis(100);

  /// The time after which the loads of the connections halve.
  private static final long PERIOD_NANOS = 250_000_000;

  /// A backlog that lasts for this many ticks stops the shard from using a grown window.
  private static final int BACKLOG_TICKS = 3;

  /// An overload is reported after this many periods in a row with a wait of at least 100 ms.
  private static final int OVERLOAD_PERIODS = 4;

  private static final long OVERLOAD_WAIT_NANOS = 100_000_000;

  private final FairAdmission node;
  private final KeyspaceShare keyspace;
  private final BooleanSupplier backlog;
  private final Clock clock;
  private final ClientTurns<Call<?>> turns = new ClientTurns<>();

  /// In the order of arrival.
  private final LinkedHashSet<Call<?>> waiting = new LinkedHashSet<>();

  /// The rows in progress, and those of light clients that have passed a full window.
  private long heldRows;

  private long lightRows;

  /// The part of `heldRows` whose calls have ended.
  private long endedRows;

  private boolean busy;
  private boolean resumeDue;
  private boolean resuming;
  private boolean closed;
  private int backlogTicks;
  private long periodNanos;
  private long longestWaitNanos;
  private int slowPeriods;
  private @Nullable KeyspaceOverload overload;
  private long overloadNanos;

  AdmissionQueue(FairAdmission node, KeyspaceShare keyspace, BooleanSupplier backlog) {
    this.node = node;
    this.keyspace = keyspace;
    this.backlog = backlog;
    clock = node.env.clock();
  }

  /// Runs `request` now or in its turn, with the reply that it must end. Fails `reply` with
  /// `TOO_MANY_REQUESTS` if the queue is full, or after the request timeout. `reply` must run its
  /// tasks on the loop.
  public <T> void admit(CallCost cost, Reply<T> reply, Consumer<Reply<T>> request) {
    if (closed || reply.caller().equals(Caller.CLUSTER)) {
      request.accept(reply);
      return;
    }
    var call = new Call<>(cost, reply, request, node.arrived(keyspace));
    call.counts.add(cost.kind() == CallCost.Kind.READ ? Count.READS : Count.WRITES, 1);
    boolean cleans = cost.kind() == CallCost.Kind.CLEANUP;
    boolean exceeds = !cleans && !keyspace.hasToken(clock);
    boolean permitted = !exceeds || keyspace.limit().reportOnly();
    if (!permitted) {
      call.exceedRate();
    }
    boolean forced = node.env.fault("admission/wait");
    if (!busy && !exceeds && !forced && heldRows + cost.rows() < AdmissionWindow.SMALL_ROWS) {
      call.start();
      return;
    }
    becomeBusy();
    var client = turns.of(reply.caller());
    call.client = client;
    if (client.waits()) {
      enqueue(call, client);
      while (client.waits() && keyspace.permits(clock) && mayPass(client, client.first().cost)) {
        var first = client.first();
        first.light = true;
        startWaiting(first);
        startCleanups(first);
      }
    } else if (cleans || (permitted && !forced && waiting.isEmpty() && hasRoom(cost))) {
      call.start();
    } else if (permitted && mayPass(client, cost)) {
      call.light = true;
      call.start();
    } else {
      enqueue(call, client);
    }
  }

  /// Whether a call may start although the window is full.
  private boolean mayPass(ClientTurns.Client<Call<?>> client, CallCost cost) {
    return lightRows < MAX_LIGHT_ROWS
        && (turns.isLight(client, cost.rows()) || passesLargeCall(cost));
  }

  /// Whether the next waiting call is much larger. A small window then lowers the delay of such
  /// calls.
  private boolean passesLargeCall(CallCost cost) {
    boolean passes =
        !waiting.isEmpty()
            && cost.rows() < BRIEF_ROWS
            && cost.rows() * ClientTurns.LIGHT_FACTOR <= turns.next().cost.rows();
    if (passes) {
      node.window.contend(clock.nanos());
    }
    return passes;
  }

  private void becomeBusy() {
    if (!busy) {
      busy = true;
      keyspace.busyShards++;
      periodNanos = clock.nanos();
      node.follow(this);
    }
  }

  private void enqueue(Call<?> call, ClientTurns.Client<Call<?>> client) {
    if (waiting.size() >= node.maxWaiting) {
      call.counts.add(Count.REFUSED, 1);
      call.reply.failed(refusal(call));
      return;
    }
    call.arrivalNanos = clock.nanos();
    waiting.add(call);
    turns.add(client, call);
    call.counts.add(Count.DELAYED, 1);
    call.counts.add(Count.WAITING, 1);
    call.reply.whenCancelled(() -> fail(call, new ConcordException(ErrorCode.CANCELED)));
  }

  private ConcordException refusal(Call<?> call) {
    return new ConcordException(
        ErrorCode.TOO_MANY_REQUESTS,
        !call.exceeded && keyspace.permits(clock)
            ? "concordkv: the keyspace sends more calls than the member can serve. Reduce the load"
            : "concordkv: the keyspace exceeds its rate limit of %d calls a second. Reduce the load, or ask for a higher limit"
                .formatted(keyspace.limit().callsPerSecond()));
  }

  /// Returns false if the call no longer waits.
  private boolean dequeue(Call<?> call) {
    if (!waiting.remove(call)) {
      return false;
    }
    turns.remove(Objects.requireNonNull(call.client), call);
    long nanos = clock.nanos() - call.arrivalNanos;
    longestWaitNanos = Math.max(longestWaitNanos, nanos);
    if (call.exceeded) {
      // The limit has caused this wait, even if it has room at the end of the period.
      keyspace.exceeded(clock.nanos());
    }
    call.counts.add(Count.WAITING, -1);
    call.counts.add(Count.WAIT_NANOS, nanos);
    call.reply.caller().delayed(RequestDelay.ADMISSION, nanos);
    return true;
  }

  private void fail(Call<?> call, ConcordException why) {
    if (dequeue(call)) {
      call.reply.failed(why);
      startCleanups(call);
    }
  }

  /// Starts the cleanups that have only waited for `before`.
  private void startCleanups(Call<?> before) {
    var client = Objects.requireNonNull(before.client);
    while (!closed && client.waits() && client.first().cost.kind() == CallCost.Kind.CLEANUP) {
      startWaiting(client.first());
    }
  }

  private void startWaiting(Call<?> call) {
    boolean _ = dequeue(call);
    if (call.reply.cancelled()) {
      call.reply.failed(new ConcordException(ErrorCode.CANCELED));
    } else {
      call.start();
    }
  }

  private boolean hasRoom(CallCost next) {
    long window = hasBacklog() ? node.window.leastRows() : node.window.rows();
    if (next.rows() < BRIEF_ROWS) {
      window = Math.max(window, node.window.turnOfOthers(keyspace.id));
    }
    return heldRows < Math.max(AdmissionWindow.SMALL_ROWS, window / keyspace.busyShards);
  }

  private boolean hasBacklog() {
    return backlogTicks >= BACKLOG_TICKS;
  }

  /// Starts waiting calls while the window and the rate limit have room.
  private void resume() {
    heldRows -= endedRows;
    endedRows = 0;
    resuming = true;
    while (!waiting.isEmpty() && hasRoom(turns.next().cost) && keyspace.permits(clock)) {
      var next = turns.next();
      node.window.turn(keyspace.id, next.cost.rows());
      startWaiting(next);
      startCleanups(next);
    }
    resuming = false;
  }

  private void release(long rows) {
    if (waiting.isEmpty() && (rows < BRIEF_ROWS || !busy)) {
      heldRows -= rows;
      return;
    }
    endedRows += rows;
    // After calls that end at once, the next ones wait for a tick, so the loop reads its sockets.
    if (!resumeDue && !resuming) {
      resumeDue = true;
      node.env
          .loop()
          .post(() -> {
            resumeDue = false;
            resume();
          });
    }
  }

  /// Whether the shard has enough work in progress to delay the loop.
  boolean isLoaded() {
    return heldRows >= AdmissionWindow.SMALL_ROWS;
  }

  /// Whether a larger window would let a call start.
  boolean wantsRoom() {
    return !waiting.isEmpty()
        && !hasBacklog()
        && !hasRoom(turns.next().cost)
        && keyspace.permits(clock);
  }

  /// Does the periodic work. Returns whether the shard is still busy.
  boolean tick(long nowNanos) {
    if (closed) {
      return false;
    }
    backlogTicks = backlog.getAsBoolean() ? Math.min(BACKLOG_TICKS, backlogTicks + 1) : 0;
    resume();
    while (!waiting.isEmpty() && nowNanos - waiting.getFirst().arrivalNanos >= node.maxWaitNanos) {
      waiting.getFirst().counts.add(Count.REFUSED, 1);
      fail(waiting.getFirst(), refusal(waiting.getFirst()));
    }
    if (nowNanos - periodNanos < PERIOD_NANOS) {
      return true;
    }
    endPeriod(nowNanos);
    if (waiting.isEmpty() && !isLoaded() && endedRows == 0) {
      busy = false;
      keyspace.busyShards--;
      backlogTicks = 0;
      slowPeriods = 0;
      turns.clear();
    }
    return busy;
  }

  private void endPeriod(long nowNanos) {
    slowPeriods = longestWaitNanos >= OVERLOAD_WAIT_NANOS ? slowPeriods + 1 : 0;
    boolean limited =
        keyspace.hasExceededSince(periodNanos) || (!waiting.isEmpty() && !keyspace.permits(clock));
    if (limited || slowPeriods >= OVERLOAD_PERIODS) {
      // A limit that only reports is no reason for a wait.
      boolean byLimit =
          limited && !(keyspace.limit().reportOnly() && slowPeriods >= OVERLOAD_PERIODS);
      overloadNanos = nowNanos;
      overload =
          new KeyspaceOverload(
              keyspace.id,
              byLimit ? keyspace.limit() : null,
              longestWaitNanos / 1_000_000,
              turns.heaviestClient(),
              turns.heaviestPercent());
    }
    periodNanos = nowNanos;
    longestWaitNanos = 0;
    if (turns.age()) {
      node.window.contend(nowNanos);
    }
  }

  /// The latest overload, if it has lasted until `nanos`.
  @Nullable KeyspaceOverload overloadSince(long nanos) {
    return overloadNanos - nanos >= 0 ? overload : null;
  }

  /// Fails the waiting calls, because the shard stops. Later calls fail in the shard.
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    while (!waiting.isEmpty()) {
      fail(waiting.getFirst(), new ConcordException(ErrorCode.STOPPED));
    }
    keyspace.busyShards -= busy ? 1 : 0;
    node.closed(this, keyspace);
  }

  /// A call from its arrival until its answer.
  private final class Call<T> implements ForwardingReply<T> {
    final CallCost cost;
    final Reply<T> reply;
    final KeyspaceCounts counts;
    private final Consumer<Reply<T>> request;

    /// Null if the shard was not busy.
    ClientTurns.@Nullable Client<Call<?>> client;

    long arrivalNanos;
    boolean light;
    private boolean exceeded;
    private boolean hasToken;
    private long rows;

    Call(CallCost cost, Reply<T> reply, Consumer<Reply<T>> request, KeyspaceCounts counts) {
      this.cost = cost;
      this.reply = reply;
      this.request = request;
      this.counts = counts;
    }

    void exceedRate() {
      if (!exceeded) {
        exceeded = true;
        counts.add(Count.RATE_LIMITED, 1);
        keyspace.exceeded(clock.nanos());
      }
    }

    void start() {
      if (cost.kind() != CallCost.Kind.CLEANUP && keyspace.limit().callsPerSecond() > 0) {
        hasToken = keyspace.takeToken();
        if (!hasToken) {
          exceedRate();
        }
      }
      if (client != null) {
        turns.charge(client, cost.rows());
      }
      rows = Math.min(cost.rows(), MAX_HELD_ROWS);
      if (light) {
        lightRows += rows;
      } else {
        heldRows += rows;
      }
      if (isLoaded()) {
        node.hurry();
      }
      request.accept(this);
    }

    private void end() {
      if (light) {
        lightRows -= rows;
      } else if (rows > 0) {
        release(rows);
      }
      rows = 0;
    }

    @Override
    public Reply<?> request() {
      return reply;
    }

    @Override
    public void done(T answer) {
      end();
      counts.add(Count.WRITTEN_BYTES, cost.writtenBytes());
      if (answer instanceof Answer<?> some && some.value() instanceof Result result) {
        counts.add(Count.READ_BYTES, CallCost.returnedBytes(result));
      }
      reply.done(answer);
    }

    /// Only large answers come here. They take processor time until they have left, so they count
    /// again.
    @Override
    public void whenSent(Runnable task) {
      if (light || rows > 0 || cost.rows() < AdmissionWindow.SMALL_ROWS) {
        reply.whenSent(task);
        return;
      }
      rows = Math.min(cost.rows(), MAX_HELD_ROWS);
      heldRows += rows;
      var timer = node.env.loop().after(SEND_TIME, this::end);
      reply.whenSent(() -> {
        timer.cancel();
        end();
        task.run();
      });
    }

    /// Callers without a permission must not use up the rate limit of the keyspace.
    @Override
    public void failed(ConcordException error) {
      end();
      boolean denied =
          switch (error.code()) {
            case USER_EMPTY, USER_NOT_FOUND, INVALID_AUTH_TOKEN, PERMISSION_DENIED -> true;
            default -> false;
          };
      if (denied && hasToken) {
        keyspace.returnToken();
      }
      reply.failed(error);
    }
  }
}
