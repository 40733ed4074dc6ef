package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.txn.Priority;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Limits the commits that this node executes at a time for its clients. The others wait, so that a
/// cluster with too much work executes the important ones first.
///
/// A commit should wait here and not in front of a busy processor, where priorities do not count.
/// So the number of places follows the load ([ConcurrencyLimit], [DeadlineLimit]). A commit that
/// waits for locks needs no place. While all commits have one priority, waiting orders nothing, so
/// many more run at a time and share their batches, as long as they are quick.
///
/// The classes `HIGH`, `NORMAL` and `LOW` share the free places 8 : 4 : 1. A commit that has waited
/// for 2 s rises by one class. So each class makes progress. Commits of the cluster itself never
/// wait.
///
/// A commit waits for at most half of its time. In a lasting overload, each would otherwise start
/// just before its deadline, and none would finish.
final class CommitAdmission {
  static final int MAX_WAITING = 10_000;
  static final long RISE_NANOS = 2_000_000_000;

  static final int UNORDERED_PLACES = 1024;

  /// The time after which commits of different priorities are no longer expected.
  static final long MIXED_NANOS = 10_000_000_000L;

  private static final long SWEEP_NANOS = 100_000_000;

  private final Clock clock;
  private final Execution execution;
  private final Map<Priority, Queue> queues = new EnumMap<>(Priority.class);
  private final ConcurrencyLimit places = new ConcurrencyLimit();
  private final DeadlineLimit deadlines = new DeadlineLimit();

  /// The number of commits in progress.
  private int executing;

  /// The number of waiting commits, over all queues.
  private int waiting;

  /// Whether waiting commits are being started, so that an immediate end does not recurse.
  private boolean admitting;

  /// The time of the last search for expired commits.
  private long sweptNanos;

  /// The queue of the last commit, or null.
  private @Nullable Queue lastQueue;

  /// The last time at which a commit had another priority than the one before it.
  private long mixedNanos;

  /// Executes a commit, and ends `reply` once.
  interface Execution {
    /// @param waits the commit only waits for locks now
    void start(CommitRequest request, Reply<CommitOutcome> reply, Runnable waits);
  }

  private static final class Queue {
    final int share;
    final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

    /// The class with the highest credit goes next.
    int credit;

    Queue(int share) {
      this.share = share;
    }
  }

  /// @param riseNanos when it rises to the next class
  private record Waiting(
      CommitRequest request, Reply<CommitOutcome> reply, long endNanos, long riseNanos) {
    boolean isLate(long nowNanos) {
      return endNanos - nowNanos <= request.timeoutMillis() * 1_000_000 / 2;
    }
  }

  CommitAdmission(Clock clock, Execution execution) {
    this.clock = clock;
    this.execution = execution;
    mixedNanos = clock.nanos();
    queues.put(Priority.HIGH, new Queue(8));
    queues.put(Priority.NORMAL, new Queue(4));
    queues.put(Priority.LOW, new Queue(1));
  }

  boolean isIdle() {
    return waiting == 0;
  }

  /// Executes a commit when it has a place. Its time limit includes the wait.
  void enter(CommitRequest request, Reply<CommitOutcome> reply) {
    var rank = request.rank();
    var queue = queues.get(rank == null ? request.priority() : rank.priority());
    boolean starts = hasPlace() && waiting == 0;
    if (queue != null) {
      mixedNanos = lastQueue == null || queue.equals(lastQueue) ? mixedNanos : clock.nanos();
      lastQueue = queue;
    }
    if (queue == null || starts) {
      execute(request, request.timeoutMillis(), reply);
    } else if (waiting >= MAX_WAITING) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      long now = clock.nanos();
      long end = now + request.timeoutMillis() * 1_000_000;
      queue.waiting.add(new Waiting(request, reply, end, now + RISE_NANOS));
      waiting++;
    }
  }

  private boolean hasPlace() {
    return executing < Math.max(deadlines.of(places.current()), unorderedPlaces());
  }

  private int unorderedPlaces() {
    return isMixed() ? 0 : Math.min(deadlines.proven(), UNORDERED_PLACES);
  }

  private boolean isMixed() {
    return clock.nanos() - mixedNanos < MIXED_NANOS;
  }

  /// @param leftMillis the rest of the request's time
  private void execute(CommitRequest request, long leftMillis, Reply<CommitOutcome> reply) {
    executing++;
    var place = new Place(request.timeoutMillis());
    execution.start(
        request.within(leftMillis),
        new RequestStep<>(
            reply,
            outcome -> {
              place.leave();
              reply.done(outcome);
              admit();
            },
            failure -> {
              place.leave();
              reply.failed(failure);
              admit();
            }),
        () -> {
          place.leave();
          admit();
        });
  }

  private final class Place {
    private final long startNanos = clock.nanos();
    private final long timeoutMillis;

    /// Whether the place was released, which must happen only once.
    private boolean left;

    Place(long timeoutMillis) {
      this.timeoutMillis = timeoutMillis;
    }

    void leave() {
      if (!left) {
        left = true;
        long now = clock.nanos();
        places.ended(waiting > 0 && unorderedPlaces() <= places.current(), now);
        deadlines.ended((now - startNanos) / 1e6 / timeoutMillis, places.current(), executing, now);
        executing--;
      }
    }
  }

  /// Gives the free places to waiting commits.
  private void admit() {
    if (admitting) {
      return;
    }
    admitting = true;
    while (hasPlace() && waiting > 0) {
      var next = next();
      long leftMillis = (next.endNanos - clock.nanos()) / 1_000_000;
      if (next.reply.cancelled()) {
        next.reply.failed(new ConcordException(ErrorCode.CANCELED));
      } else if (next.isLate(clock.nanos())) {
        next.reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      } else {
        execute(next.request, leftMillis, next.reply);
      }
    }
    admitting = false;
  }

  /// Removes the next commit, by smooth weighted round robin.
  private Waiting next() {
    var best = Objects.requireNonNull(queues.get(Priority.HIGH));
    int shares = 0;
    for (var queue : queues.values()) {
      if (!queue.waiting.isEmpty()) {
        shares += queue.share;
        queue.credit += queue.share;
        best = best.waiting.isEmpty() || queue.credit >= best.credit ? queue : best;
      }
    }
    best.credit -= shares;
    waiting--;
    return best.waiting.remove();
  }

  /// Raises commits that have waited for long, and ends those whose callers wait no longer. Call it
  /// every 10 ms while this is not idle.
  void time() {
    long now = clock.nanos();
    if (waiting == 0 || now - sweptNanos < SWEEP_NANOS) {
      return;
    }
    sweptNanos = now;
    rise(Priority.NORMAL, Priority.HIGH, now);
    rise(Priority.LOW, Priority.NORMAL, now);
    var ended = new ArrayList<Waiting>();
    for (var queue : queues.values()) {
      queue.waiting.removeIf(
          each -> (each.isLate(now) || each.reply.cancelled()) && ended.add(each));
    }
    waiting -= ended.size();
    for (var each : ended) {
      var code = each.isLate(now) ? ErrorCode.TOO_MANY_REQUESTS : ErrorCode.CANCELED;
      each.reply.failed(new ConcordException(code));
    }
  }

  private void rise(Priority from, Priority to, long now) {
    var lower = Objects.requireNonNull(queues.get(from)).waiting;
    var higher = Objects.requireNonNull(queues.get(to)).waiting;
    while (!lower.isEmpty() && now - lower.element().riseNanos >= 0) {
      var each = lower.remove();
      higher.add(new Waiting(each.request, each.reply, each.endNanos, now + RISE_NANOS));
    }
  }

  /// Ends all waiting commits, because this node stops.
  void close() {
    for (var queue : queues.values()) {
      var all = List.copyOf(queue.waiting);
      queue.waiting.clear();
      waiting -= all.size();
      all.forEach(each -> each.reply.failed(new ConcordException(ErrorCode.STOPPED)));
    }
  }
}
