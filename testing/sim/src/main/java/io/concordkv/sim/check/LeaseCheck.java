package io.concordkv.sim.check;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.api.LeaseState;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Checks the guarantees of leases. All times are simulation time, but the clocks of members may
/// run slightly differently. So a lease may end early, by [#SLACK] plus the rate by which clocks
/// run fast.
public final class LeaseCheck {
  /// A lease lives for its TTL after its grant and after each renewal, unless it is revoked.
  public static final String LIVES = "lease.lives";

  /// Once a client has learned of a lease's end, no client receives a renewal of that lease.
  public static final String NOT_RENEWED = "lease.not-renewed-after-end";

  /// The reported remaining time and keys of a lease are correct.
  public static final String TOLD = "lease.time-to-live";

  /// A lease ends for clients only after its keys are deleted.
  public static final String DELETED = "lease.keys-deleted-before-end";

  /// A list of leases has all existing leases and no others.
  public static final String LISTED = "lease.listed";

  /// Tolerance of each lease duration, in parts per million.
  private static final long SLACK = 4000;

  private static final long MILLION = 1_000_000;

  /// Limit of the extension that a new leader may add to a lease.
  private static final long MAX_GRACE_SECONDS = 3;

  private final ModelReplay replay;
  private final LongSupplier nanos;
  private final long slack;
  private final TreeMap<Long, Life> lives = new TreeMap<>();

  private static final class Life {
    final ReplayStep granted;
    final long ttlNanos;
    final long leastNanos;

    /// The latest start of its TTL: its grant or the request of a renewal.
    long renewed;

    /// Whether a client has asked to revoke it. Its TTL guarantees nothing after that.
    boolean unsafe;

    @Nullable ReplayStep ended;

    Life(ReplayStep granted, long ttlNanos, long slack) {
      this.granted = granted;
      this.ttlNanos = ttlNanos;
      leastNanos = ttlNanos - ttlNanos / MILLION * slack;
      renewed = granted.nanos();
    }

    long ends() {
      return endsFrom(renewed);
    }

    long endsFrom(long begins) {
      return begins + leastNanos;
    }
  }

  /// A request about a lease.
  ///
  /// @param asked the time of the request, in nanoseconds
  /// @param ended whether a client already knew of the lease's end
  /// @param after the index of the last committed entry
  /// @param renewed the latest known start of the lease's TTL, in nanoseconds; 0 for an unknown
  ///   lease
  public record Ask(long lease, long asked, boolean ended, long after, long renewed) {}

  /// @param nanos the simulation time in nanoseconds
  /// @param clockRate the rate by which a clock may run fast, in parts per million
  public LeaseCheck(ModelReplay replay, LongSupplier nanos, long clockRate) {
    this.replay = replay;
    this.nanos = nanos;
    slack = SLACK + clockRate;
    replay.observe(this::committed);
  }

  /// Records that a client is about to request the end of the lease.
  public void revoking(long lease) {
    var life = lives.get(lease);
    if (life != null) {
      life.unsafe = true;
    }
  }

  /// Registers a request about a lease.
  ///
  /// @param told the index of the last entry with an outcome that a client has received
  public Ask ask(long lease, long told) {
    var life = lives.get(lease);
    var ended = life == null ? null : life.ended;
    boolean over = ended != null && ended.index() <= told;
    long renewed = life == null ? 0 : life.renewed;
    return new Ask(lease, nanos.getAsLong(), over, replay.size(), renewed);
  }

  private void committed(ReplayStep step) {
    if (!(step.outcome() instanceof Outcome.Done)) {
      return;
    }
    if (step.mutation() instanceof Mutation.GrantLease(var id, var ttl)) {
      lives.put(id, new Life(step, Duration.ofSeconds(ttl).toNanos(), slack));
    } else if (step.mutation() instanceof Mutation.RevokeLease(var id)) {
      var life = lives.get(id);
      if (life != null) {
        life.ended = step;
        inTime(id, life);
      }
    }
  }

  private static void inTime(long lease, Life life) {
    var ended = life.ended;
    Violation.unless(
        life.unsafe || ended == null || ended.nanos() >= life.ends(),
        LIVES,
        () ->
            "lease %d, renewed at %d for %d, ended by %s"
                .formatted(lease, life.renewed, life.ttlNanos, ended));
  }

  /// Checks the response to a renewal.
  ///
  /// @param ttl in seconds; 0 if the renewal was refused
  public void renewed(Ask ask, long ttl) {
    var life = lives.get(ask.lease);
    if (ttl == 0) {
      refused(ask, life);
      return;
    }
    Violation.unless(!ask.ended, NOT_RENEWED, () -> ask + " is renewed, its end was told before");
    Violation.unless(
        life != null && life.ttlNanos == Duration.ofSeconds(ttl).toNanos(),
        TOLD,
        () -> ask + " is renewed for " + ttl);
    if (life != null) {
      life.renewed = Math.max(life.renewed, ask.asked);
      inTime(ask.lease, life);
    }
  }

  /// Checks the response that a lease does not exist. An unrevoked lease exists until its TTL has
  /// passed. A member may not know a lease yet that was granted after the request.
  private void refused(Ask ask, @Nullable Life life) {
    Violation.unless(
        life == null
            || life.unsafe
            || life.granted.index() > ask.after
            || nanos.getAsLong() >= life.ends(),
        LIVES,
        () ->
            ask
                + " is said not to be, "
                + nanos.getAsLong()
                + " is before its time, "
                + (life == null ? 0 : life.ends()));
    Violation.unless(
        life == null || life.granted.index() > ask.after || life.ended != null,
        DELETED,
        () -> ask + " is said not to be, its revocation is not committed");
  }

  /// Checks the reported state of a lease.
  ///
  /// @param keys whether the client requested the keys of the lease
  public void told(Ask ask, long revision, LeaseState state, boolean keys) {
    var life = lives.get(ask.lease);
    if (state.ttlSeconds() < 0) {
      refused(ask, life);
      return;
    }
    Violation.unless(
        !ask.ended, NOT_RENEWED, () -> ask + " has " + state + ", its end was told before");
    // The member may have responded before a renewal that was requested later and acknowledged
    // earlier.
    long ends = life == null ? 0 : life.endsFrom(Math.max(ask.renewed, life.granted.nanos()));
    long left = life == null ? -1 : (ends - nanos.getAsLong()) / 1_000_000_000L - 1;
    Violation.unless(
        life != null
            && Duration.ofSeconds(state.grantedSeconds()).toNanos() == life.ttlNanos
            && state.ttlSeconds() <= state.grantedSeconds() + MAX_GRACE_SECONDS
            && (life.unsafe || state.ttlSeconds() >= left),
        TOLD,
        () -> ask + " has " + state + ", of which are left " + left);
    if (keys) {
      Violation.unless(hadKeys(ask.lease, revision, state), TOLD, () -> ask + " has " + state);
    }
  }

  /// Whether the reported keys are correct. They may be newer than the revision in the header.
  private boolean hadKeys(long lease, long revision, LeaseState state) {
    for (long at = revision; at <= replay.model().revision(); at++) {
      if (replay.model().leaseKeys(lease, at).equals(state.keys())) {
        return true;
      }
    }
    return false;
  }

  /// Checks a list of all leases.
  ///
  /// @param from the index of the last entry that the member had applied at the request
  public void listed(long from, List<Long> leases) {
    for (long index = Math.max(1, from); index <= replay.size(); index++) {
      if (List.copyOf(replay.step(index).leases().keySet()).equals(leases)) {
        return;
      }
    }
    Violation.unless(
        from == 0 && leases.isEmpty(),
        LISTED,
        () -> leases + " were named, " + replay.model().leases() + " are there");
  }
}
