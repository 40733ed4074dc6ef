package io.concordkv.base.env;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Threads for work that would block an event loop.
public interface Workers {
  /// Runs `work` on a worker, then `then` with its result on `home`. If `work` throws, the node
  /// stops: return a value for expected failures.
  ///
  /// Work of one lane starts in the order of the calls. Work of [Lane#LOG] also ends in that order.
  <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then);

  /// [Runs][#run] long work on a worker in short steps. `step` runs repeatedly until it returns a
  /// result. Between two steps other work can run, and a stop or crash can happen. Steps need no
  /// round trip through the loop, which would often cost more than the step.
  default <T> void runSteps(
      Lane lane, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
    run(
        lane,
        step,
        home,
        told -> told.ifPresentOrElse(then, () -> runSteps(lane, step, home, then)));
  }

  /// The kind of work. Slow work on one lane does not delay another lane.
  enum Lane {
    /// Writes and syncs of the log: one at a time, never delayed by other work.
    LOG,
    /// Short reads that a client waits for.
    READ,
    /// Reads that are needed to apply the next change.
    APPLY,
    /// Flush, compaction and snapshots, in bounded steps, so that the node can stop between them.
    BACKGROUND,
    /// Long reads that a client waits for, in steps.
    SCAN
  }
}
