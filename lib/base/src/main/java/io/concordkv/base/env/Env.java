package io.concordkv.base.env;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import java.util.random.RandomGenerator;

/// The environment of one event loop: time, files, threads and random numbers.
public interface Env {
  /// The source of monotonic and wall-clock time. A simulation replaces it with virtual time.
  Clock clock();

  /// The event loop of this environment. It owns all state of its shards.
  Scheduler loop();

  /// The threads for work that must not block [#loop()].
  Workers workers();

  /// The file system, with paths relative to the node's directory.
  FileSystem files();

  /// The memory of this node, from which its holders reserve.
  default MemoryBudget memory() {
    return MemoryBudget.unlimited();
  }

  /// The files and sockets that this node may keep open. A real environment always returns the same
  /// budget; the default is a new one without a limit.
  default FileBudget fileBudget() {
    return FileBudget.unlimited();
  }

  /// An independent stream of random numbers for each `name`, so that a new user does not change
  /// the numbers of the others.
  RandomGenerator random(String name);

  /// Unpredictable bytes for tokens and ids. In a simulation they come from the seed.
  byte[] entropy(int bytes);

  /// Whether to take a rare but legal path at `site` ("buggify", Zhou et al., FoundationDB, SIGMOD
  /// 2021). Always false in production.
  boolean fault(String site);

  /// The value of a limit that only bounds the cost of a step, such as the size of a batch. It is
  /// `normal` in production. A simulation may draw it from 1 to `small`, so that short runs reach
  /// it; all its nodes then get the same value for `name`. Any thread may call it.
  default int limit(String name, int normal, int small) {
    return normal;
  }

  /// Reports that a path was taken which the tests should cover regularly. Does nothing in
  /// production.
  default void reached(String mark) {}

  /// Reports an event for the metrics of the node. It has no other effect. Any thread may call it.
  ///
  /// @param label one of a few texts; empty if the measure has none
  default void measure(Measure measure, String label, long value) {}

  /// As [#measure(Measure, String, long)], without a label.
  default void measure(Measure measure, long value) {
    measure(measure, "", value);
  }
}
