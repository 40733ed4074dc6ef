package io.concordkv.mvcc.lease;

import io.concordkv.base.Check;
import io.concordkv.base.env.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.TreeSet;

/// Determines, on the leader only, which leases have expired.
///
/// Expiry depends on a clock, so the state machine cannot decide it. The lessor only proposes which
/// leases to revoke; a lease ends when the revocation is applied. The lessor measures elapsed time
/// and ignores the time of day, which may jump. A lease may live longer than its TTL, never
/// shorter.
///
/// Its time stops while renewals are impossible ([#runFor]), and a lease does not expire while an
/// earlier renewal waits to be processed ([#beginRenewal]).
///
/// Before [#promote] and after [#demote] the lessor has no leases.
public final class Lessor {
  /// The result of [#renew] for an expired lease that still has its keys.
  public static final long ENDING = -1;

  private static final long NANOS = 1_000_000_000L;

  private final Clock clock;

  // Accessed only by id, so its iteration order does not matter.
  private final HashMap<Long, Held> held = new HashMap<>();

  // Each lease has one entry, at or before its deadline. A renewal does not move the entry;
  // [#expired] moves entries that it meets too early.
  private final TreeSet<Due> queue = new TreeSet<>(Due::compare);

  /// Whether this member leads, and so tracks the remaining times.
  private boolean primary;

  /// The number of times that this member has become the primary.
  private long promotions;

  /// The arrival times of the waiting renewals.
  private final ArrayDeque<Long> arrivals = new ArrayDeque<>(1);

  /// The time of leases was `markNanos` at `markClockNanos`, and runs for `runNanos` from there.
  private long markNanos;

  /// The time of the monotonic clock at which the time of leases was last advanced.
  private long markClockNanos;

  /// The time for which leases may age after that, without a further sign of progress.
  private long runNanos = Long.MAX_VALUE;

  private static final class Held {
    final StoredLease lease;
    long deadlineNanos;
    Due due;
    boolean renewed;

    Held(StoredLease lease, long deadlineNanos) {
      this.lease = lease;
      this.deadlineNanos = deadlineNanos;
      due = new Due(deadlineNanos, lease.id());
    }
  }

  private record Due(long nanos, long id) {
    static int compare(Due one, Due other) {
      return one.nanos != other.nanos
          ? Long.signum(one.nanos - other.nanos)
          : Long.compare(one.id, other.id);
    }
  }

  public Lessor(Clock clock) {
    this.clock = clock;
    markClockNanos = clock.nanos();
  }

  /// Lets the time of all leases run for at most `limit`, until the next call. So they stay as they
  /// are while the caller is paused. Before the first call, there is no limit.
  public void runFor(Duration limit) {
    long real = clock.nanos();
    markNanos = nanosAt(real);
    markClockNanos = real;
    runNanos = limit.toNanos();
  }

  private long nanos() {
    return nanosAt(clock.nanos());
  }

  private long nanosAt(long clockNanos) {
    return markNanos + Math.min(clockNanos - markClockNanos, runNanos);
  }

  /// A renewal has arrived. Until its [#endRenewal], no further lease expires.
  public void beginRenewal() {
    arrivals.add(nanos());
  }

  /// The oldest waiting renewal is done or given up.
  public void endRenewal() {
    arrivals.remove();
  }

  /// The time by which leases expire.
  private long expiryNanos() {
    return arrivals.isEmpty() ? nanos() : arrivals.element();
  }

  /// Starts tracking as the new leader. Every lease gets its full TTL plus `grace`, because the
  /// time that the previous leader measured is unknown here.
  public void promote(List<StoredLease> leases, Duration grace) {
    Check.that(!primary, "only a lessor that is not primary is promoted");
    primary = true;
    promotions++;
    for (var lease : leases) {
      hold(lease, grace.toNanos());
    }
  }

  /// Drops all leases. Has no effect on a lessor that is not primary.
  public void demote() {
    primary = false;
    held.clear();
    queue.clear();
  }

  public boolean primary() {
    return primary;
  }

  /// The number of calls of [#promote], each of which has restarted all timers.
  public long promotions() {
    return promotions;
  }

  /// Whether the lease was renewed since its grant and since the last [#promote].
  public boolean wasRenewed(long id) {
    var known = held.get(id);
    return known != null && known.renewed;
  }

  /// Reports that a grant was applied.
  public void granted(StoredLease lease) {
    if (primary) {
      hold(lease, 0);
    }
  }

  /// Reports that a revocation was applied.
  public void revoked(long id) {
    var known = held.remove(id);
    if (known != null) {
      queue.remove(known.due);
    }
  }

  /// Renews a lease. Returns its TTL in seconds, 0 if the lease does not exist, or [#ENDING] if it
  /// has expired and its revocation is not applied yet.
  public long renew(long id) {
    var known = held.get(id);
    if (known == null) {
      return 0;
    }
    long now = nanos();
    if (known.deadlineNanos - expiryNanos() <= 0) {
      return ENDING;
    }
    known.renewed = true;
    known.deadlineNanos = now + known.lease.ttlSeconds() * NANOS;
    // Only a lease with a grace period can get an earlier deadline.
    if (known.deadlineNanos - known.due.nanos < 0) {
      requeue(known);
    }
    return known.lease.ttlSeconds();
  }

  /// Reduces the remaining time of a lease to `seconds` plus `grace`. Has no effect if it is
  /// already shorter.
  public void shorten(long id, long seconds, Duration grace) {
    var known = held.get(id);
    long deadline = nanos() + seconds * NANOS + grace.toNanos();
    if (known != null && deadline - known.deadlineNanos < 0) {
      known.deadlineNanos = deadline;
      requeue(known);
    }
  }

  /// Sets the remaining time of a lease, also of an expired one.
  public void reschedule(long id, long seconds) {
    var known = held.get(id);
    if (known != null) {
      known.deadlineNanos = nanos() + seconds * NANOS;
      requeue(known);
    }
  }

  /// The remaining time in seconds, rounded down; -1 if the lease does not exist.
  public long remainingSeconds(long id) {
    var lease = held.get(id);
    return lease == null ? -1 : Math.max(0, (lease.deadlineNanos - nanos()) / NANOS);
  }

  /// The expired leases, earliest deadline first, at most `limit`. A lease is returned until it is
  /// revoked; a second revocation is harmless.
  public List<Long> expired(int limit) {
    long now = expiryNanos();
    var expired = new ArrayList<Long>();
    var due = queue.isEmpty() ? null : queue.first();
    while (due != null && due.nanos - now <= 0 && expired.size() < limit) {
      var known = held.get(due.id);
      if (known != null && known.deadlineNanos != due.nanos) {
        requeue(known);
      } else {
        expired.add(due.id);
      }
      due = queue.higher(due);
    }
    return expired;
  }

  private void requeue(Held known) {
    queue.remove(known.due);
    known.due = new Due(known.deadlineNanos, known.lease.id());
    queue.add(known.due);
  }

  private void hold(StoredLease lease, long graceNanos) {
    revoked(lease.id());
    if (held.isEmpty()) {
      // Without leases, the calls of `runFor` may have been rare.
      runFor(Duration.ofNanos(runNanos));
    }
    long deadline = nanos() + lease.ttlSeconds() * NANOS + graceNanos;
    var made = new Held(lease, deadline);
    held.put(lease.id(), made);
    queue.add(made.due);
  }
}
