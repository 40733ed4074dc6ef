package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.Check;
import io.concordkv.base.env.Env;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Assigns ids to new files, each once. Thread-safe.
///
/// By default ids are consecutive. In deterministic mode they follow from the flush interval and
/// the job that writes the file, not from the speed of workers:
///
/// ```
/// id = interval:u31 kind:u1 job:u10 file:u21
/// ```
///
/// `kind` is 1 for files that belong to no interval, such as replaced content. An engine whose
/// files differ from those of other replicas continues with a random interval of the upper half, so
/// their ids never collide.
public final class FileIds {
  public static final int MAX_JOBS = 1 << 10;

  private static final int INTERVAL_SHIFT = 32;
  private static final int JOB_SHIFT = 21;
  private static final long OTHER = 1L << 31;
  private static final long DIVERGED = 1L << 30;

  /// The next id; in deterministic mode the number of assigned ids of kind 1.
  final AtomicLong next;

  private final boolean deterministic;

  /// Written by the loop only.
  private volatile long interval;

  private FileIds(boolean deterministic, long interval, long next) {
    this.deterministic = deterministic;
    this.interval = interval;
    this.next = new AtomicLong(next);
  }

  /// Consecutive ids from `next` on.
  public static FileIds from(long next) {
    return new FileIds(false, 0, next);
  }

  /// Deterministic ids that continue after the last completed interval. Files that were written
  /// with consecutive ids count as different from those of other replicas.
  ///
  /// @param next all valid files have lower ids
  public static FileIds deterministic(Env env, long next) {
    long interval = (next + (1L << INTERVAL_SHIFT) - 1) >>> INTERVAL_SHIFT;
    var ids = new FileIds(true, interval, 0);
    if (next > 1 && next != interval << INTERVAL_SHIFT) {
      ids.diverge(env);
    }
    return ids;
  }

  public boolean areDeterministic() {
    return deterministic;
  }

  /// An id for a file outside of the jobs of an interval.
  public long next() {
    long count = next.getAndIncrement();
    return deterministic ? interval << INTERVAL_SHIFT | OTHER | count : count;
  }

  /// The ids for a job of the current interval.
  ///
  /// @param job 0 for the flush, then the compactions in the order of their choice
  public LongSupplier of(int job) {
    if (!deterministic) {
      return this::next;
    }
    Check.that(job < MAX_JOBS, "a flush interval has at most %d jobs", MAX_JOBS, 0);
    return new AtomicLong(interval << INTERVAL_SHIFT | (long) job << JOB_SHIFT)::getAndIncrement;
  }

  /// A bound above all assigned ids.
  public long above() {
    return deterministic ? (interval + 1) << INTERVAL_SHIFT : next.get();
  }

  /// The lowest id that a new file can get.
  public long firstNew() {
    return deterministic ? interval << INTERVAL_SHIFT : next.get();
  }

  /// The current flush interval; 0 with consecutive ids.
  public long interval() {
    return interval;
  }

  public void endInterval() {
    long ended = interval;
    interval = deterministic ? ended + 1 : 0;
  }

  /// Records that the files differ from those of other replicas from now on. Without effect if they
  /// do already, or with consecutive ids.
  public void diverge(Env env) {
    if (deterministic && interval < DIVERGED) {
      interval = DIVERGED | (env.random("lsm/step").nextLong() & (DIVERGED - 1));
      env.reached("lsm/left-step");
    }
  }

  /// Continues with the ids of the engine that sent the content.
  ///
  /// @param next the sender's [#firstNew()]: all files of that content have lower ids
  public void adopt(Env env, long next) {
    Check.that(
        deterministic && next >= 1L << INTERVAL_SHIFT, "only a deterministic engine adopts ids");
    if (haveDiverged()) {
      env.reached("lsm/joined-step");
    }
    interval = next >>> INTERVAL_SHIFT;
  }

  public boolean haveDiverged() {
    return interval >= DIVERGED;
  }
}
