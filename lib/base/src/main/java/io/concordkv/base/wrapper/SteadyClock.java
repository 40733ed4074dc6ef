package io.concordkv.base.wrapper;

import io.concordkv.base.env.Clock;
import java.time.Duration;

/// The time of day for decisions that delete data. Used by one thread. Internal.
///
/// It advances with the monotonic clock. It follows a step of the wall clock only after the step
/// has lasted for its own size, or for a day. The downtime of a process counts as a step, because
/// it looks the same.
public final class SteadyClock {
  /// Retention waits while another clock is behind by more than this.
  public static final long MAX_LAG_MILLIS = Duration.ofMinutes(1).toMillis();

  private static final long LONGEST_WAIT_MILLIS = Duration.ofDays(1).toMillis();

  private final Clock clock;
  private final long originNanos;

  /// The steady time at [#originNanos].
  private long originMillis;

  /// The part of the step that all readings since [#pendingSinceMillis] have shown.
  private long pendingMillis;

  /// The elapsed time at which the pending step of the wall clock was first seen.
  private long pendingSinceMillis;

  /// The state that a later process continues with.
  ///
  /// @param pendingMillis the step that is not yet accepted
  /// @param waitedMillis the time for which it has lasted
  public record State(long millis, long pendingMillis, long waitedMillis) {}

  /// Trusts the current reading of the wall clock.
  public SteadyClock(Clock clock) {
    this(clock, new State(clock.wall().toEpochMilli(), 0, 0));
  }

  public SteadyClock(Clock clock, State state) {
    this.clock = clock;
    originNanos = clock.nanos();
    originMillis = state.millis;
    pendingMillis = state.pendingMillis;
    pendingSinceMillis = -state.waitedMillis;
  }

  /// A clock that starts in 1970, and follows the wall clock after `wait`, which is at most a day.
  public static SteadyClock unknownFor(Clock clock, Duration wait) {
    return new SteadyClock(
        clock, new State(0, clock.wall().toEpochMilli(), LONGEST_WAIT_MILLIS - wait.toMillis()));
  }

  /// False during the wait of [#unknownFor].
  public boolean isKnown() {
    return originMillis > LONGEST_WAIT_MILLIS;
  }

  /// Reads the wall clock, and returns its lead over the steady time. Call it regularly.
  public long stepMillis() {
    long elapsed = elapsedMillis();
    long step = clock.wall().toEpochMilli() - originMillis - elapsed;
    if (Long.signum(step) == Long.signum(pendingMillis)) {
      pendingMillis = Math.abs(step) < Math.abs(pendingMillis) ? step : pendingMillis;
      if (elapsed - pendingSinceMillis < Math.min(Math.abs(pendingMillis), LONGEST_WAIT_MILLIS)) {
        return step;
      }
      originMillis += pendingMillis;
      step -= pendingMillis;
    }
    pendingMillis = step;
    pendingSinceMillis = elapsed;
    return step;
  }

  /// A time that has passed on both clocks, or 0 if it is unknown or the wall clock is far behind.
  public long retentionMillis() {
    long step = stepMillis();
    return step < -MAX_LAG_MILLIS || !isKnown() ? 0 : state().millis + Math.min(0, step);
  }

  public State state() {
    long elapsed = elapsedMillis();
    return new State(originMillis + elapsed, pendingMillis, elapsed - pendingSinceMillis);
  }

  private long elapsedMillis() {
    return (clock.nanos() - originNanos) / 1_000_000;
  }
}
