package io.concordkv.base.env;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.metrics.Measure;
import java.util.random.RandomGenerator;

/// The environment of one event loop: time, files, threads and random numbers. A custom storage
/// engine gets one from its store. Only ConcordKV implements it, so it can gain methods in any
/// release.
@SuppressWarnings("exports") // for the internal methods
public interface Env {
  /// The source of monotonic and wall-clock time. A simulation replaces it with virtual time.
  Clock clock();

  /// The event loop of this environment. It owns all state of its shards.
  Scheduler loop();

  /// The threads for work that must not block [#loop()].
  Workers workers();

  /// The file system, with paths relative to the node's directory.
  FileSystem files();

  /// Internal: the memory of this node, from which its holders reserve.
  MemoryBudget memory();

  /// Internal: the files and sockets that this node may keep open. Each call returns the same
  /// budget.
  FileBudget fileBudget();

  /// An independent stream of random numbers for each `name`, so that a new user does not change
  /// the numbers of the others.
  RandomGenerator random(String name);

  /// Unpredictable bytes for tokens and ids. In a simulation they come from the seed.
  byte[] entropy(int bytes);

  /// Internal: whether to take a rare but legal path at `site` ("buggify", Zhou et al.,
  /// FoundationDB, SIGMOD 2021). Always false in production.
  boolean fault(String site);

  /// Internal: the value of a limit that only bounds the cost of a step, such as the size of a
  /// batch. It is `normal` in production. A simulation may draw it from 1 to `small`, so that short
  /// runs reach it; all its nodes then get the same value for `name`. Any thread may call it.
  int limit(String name, int normal, int small);

  /// Internal: reports that a path was taken which the tests should cover regularly. Does nothing
  /// in production.
  void reached(String mark);

  /// Internal: reports an event for the metrics of the node. It has no other effect. Any thread may
  /// call it.
  ///
  /// @param label one of a few texts, or an empty string if the measure has no label
  void measure(Measure measure, String label, long value);

  /// Internal: reports an event that has no label, for the metrics of the node.
  default void measure(Measure measure, long value) {
    measure(measure, "", value);
  }
}
