package io.concordkv.testkit;

import java.time.Duration;
import java.time.Instant;

/// The clocks of a simulated machine. They continue when its processes end.
///
/// The monotonic clock jumps only by [#skip], but may run slightly fast or slow. The time of day
/// may jump at any time, so no decision may depend on it.
public final class SimClock {
  private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");
  private static final long MILLION = 1_000_000;

  /// Compensates for the rounding of the divisions by a rate.
  private static final long ROUNDING = 2;

  private final Simulation simulation;
  private long partsPerMillion;
  private long wallOffsetNanos;
  private long skippedNanos;
  private long frozenNanos = -1;

  SimClock(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Makes the clock gain `partsPerMillion` microseconds in each second. Call it before the machine
  /// is first used.
  public void drift(long partsPerMillion) {
    this.partsPerMillion = partsPerMillion;
  }

  public void jumpWall(Duration by) {
    wallOffsetNanos += by.toNanos();
  }

  /// Advances both clocks at once, so that a run can cover months. Timers keep their delays.
  public void skip(Duration time) {
    skippedNanos += time.toNanos();
    jumpWall(time);
  }

  /// Stops the time of day until [#thawWall].
  public void freezeWall() {
    frozenNanos = simulation.nanos();
  }

  public void thawWall() {
    frozenNanos = -1;
  }

  /// The monotonic clock.
  public long nanos() {
    long nanos = simulation.nanos();
    return skippedNanos
        + nanos
        + nanos / MILLION * partsPerMillion
        + nanos % MILLION * partsPerMillion / MILLION;
  }

  /// The simulated time until `delay` has passed on this clock, exact to a few nanoseconds. Later
  /// timers would hide the effects of a fast clock.
  public long worldNanos(Duration delay) {
    long nanos = Math.max(0, delay.toNanos());
    long rate = MILLION + partsPerMillion;
    return partsPerMillion == 0
        ? nanos
        : nanos / rate * MILLION + nanos % rate * MILLION / rate + ROUNDING;
  }

  Instant wall() {
    long nanos = frozenNanos >= 0 ? frozenNanos : simulation.nanos();
    return EPOCH.plusNanos(nanos + wallOffsetNanos);
  }
}
