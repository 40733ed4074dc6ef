package io.concordkv.node.admission;

/// The number of rows that each keyspace may have in progress on this node.
///
/// The window follows the delay of a timer on the loop. It shrinks while the loop is late, and
/// grows while the loop is on time and calls wait. So calls that only wait for a disk, a distant
/// quorum or a lock do not limit the throughput.
///
/// A small window costs throughput, since batches become smaller. So the window stays at
/// [#LARGE_ROWS] or more unless another keyspace or a light client gains from it.
///
/// The loop is also on time while its calls queue up at a saturated leader. So under contention,
/// responses pace the growth of a large window, as acknowledgements do in TCP.
final class AdmissionWindow {
  /// The least window. Below it, a shard is not busy and its calls start at once.
  static final long SMALL_ROWS = 64;

  /// The first window, and the least one without contention.
  static final long LARGE_ROWS = 2048;

  private static final long MAX_ROWS = 1L << 32;

  /// A timer with a shorter delay is on time.
  private static final long LATE_NANOS = 1_000_000;

  private static final double GROWTH_PER_TICK = 1.125;
  private static final double DECAY_PER_MILLI = 0.94;

  /// One long pause, such as a garbage collection, says little about the load.
  private static final double MAX_LATE_MILLIS = 16;

  /// The time after which contention and a learned window are forgotten.
  private static final long MEMORY_NANOS = 3_000_000_000L;

  /// A loop that is late with fewer rows a second has another reason, such as other processes. A
  /// small window would then only cost throughput, so it grows up to [#STARVED_ROWS].
  private static final long STARVED_ROWS_PER_SECOND = 8000;

  private static final long STARVED_ROWS = 512;
  private static final long RATE_NANOS = 100_000_000;

  /// A paced window gains one row for this many rows of ended calls.
  private static final long ENDED_ROWS_PER_ROW = 4;

  /// It also gains this fraction in each tick, since all its calls may wait for a lock.
  private static final long SLOW_GROWTH_DIVISOR = 256;

  /// The current size of the window.
  private long rows = LARGE_ROWS;

  /// The rows of ended calls that have not yet let the window grow. At most one window counts.
  private long endedRows;

  /// The last time at which several keyspaces competed.
  private long contendedNanos;

  /// The time of the last tick.
  private long tickNanos;

  /// The rows that have started after a wait since `rateNanos`.
  private long startedRows;

  /// The start of the current measurement of the throughput.
  private long rateNanos;

  /// Whether the last measurement was so low that the window must not shrink further.
  private boolean starved;

  /// Whether the last tick came late, which shows an overloaded loop.
  private boolean late;

  AdmissionWindow(long nowNanos) {
    contendedNanos = nowNanos - MEMORY_NANOS;
    tickNanos = nowNanos;
    rateNanos = nowNanos;
  }

  long rows() {
    return rows;
  }

  /// Whether the loop was late at the latest tick.
  boolean isLate() {
    return late;
  }

  /// The least window at the latest tick.
  long leastRows() {
    return isContended() ? SMALL_ROWS : LARGE_ROWS;
  }

  private boolean isContended() {
    return tickNanos - contendedNanos < MEMORY_NANOS;
  }

  /// A queued call with `callRows` starts.
  void started(long callRows) {
    startedRows += callRows;
  }

  /// A call of a busy shard has released `callRows`.
  void ended(long callRows) {
    endedRows += callRows;
  }

  /// Calls of several keyspaces, or of a heavy and a light client, have arrived.
  void contend(long nowNanos) {
    contendedNanos = nowNanos;
  }

  /// The ticks begin after a time without a busy shard.
  void resume(long nowNanos) {
    if (nowNanos - tickNanos >= MEMORY_NANOS) {
      rows = LARGE_ROWS;
    }
    tickNanos = nowNanos;
    rateNanos = nowNanos;
    starved = false;
  }

  /// @param lateNanos the delay of this tick
  /// @param wanted whether calls wait only because of the window
  void tick(long nowNanos, long lateNanos, boolean wanted) {
    tickNanos = nowNanos;
    if (nowNanos - rateNanos >= RATE_NANOS) {
      starved = startedRows < STARVED_ROWS_PER_SECOND * ((nowNanos - rateNanos) / 1e9);
      startedRows = 0;
      rateNanos = nowNanos;
    }
    double factor = wanted ? GROWTH_PER_TICK : 1;
    late = lateNanos >= LATE_NANOS;
    if (late && !(starved && rows < STARVED_ROWS)) {
      factor = StrictMath.pow(DECAY_PER_MILLI, Math.min(MAX_LATE_MILLIS, lateNanos / 1e6));
    }
    long change = (long) (rows * factor) - rows;
    if (change > 0 && rows >= STARVED_ROWS && isContended()) {
      endedRows = Math.min(rows, endedRows);
      long earned = Math.min(change, endedRows / ENDED_ROWS_PER_ROW);
      endedRows -= earned * ENDED_ROWS_PER_ROW;
      change = earned + rows / SLOW_GROWTH_DIVISOR;
    }
    rows = Math.clamp(rows + change, leastRows(), MAX_ROWS);
  }
}
