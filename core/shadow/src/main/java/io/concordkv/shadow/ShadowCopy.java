package io.concordkv.shadow;

import java.time.Duration;

/// Copies and compares the data during one epoch of a replicator.
public interface ShadowCopy {
  /// The parts that outlast an epoch.
  interface Source {
    ShadowCopy open(ReplicatorEpoch epoch);

    /// Renews the leases of etcd that are due, also new ones.
    void renewLeases() throws InterruptedException;
  }

  ShadowDirection direction();

  /// Waits at most for `timeout`. Returns whether the copy has `revision`.
  boolean await(long revision, Duration timeout) throws InterruptedException;

  /// Compares a few keys. Like the next two methods, it adds differences to the replicator's
  /// report.
  void sample() throws InterruptedException;

  void compareAll() throws InterruptedException;

  void compareCounts(long revision) throws InterruptedException;

  /// Adds the current figures to the report, without a call to a store.
  void report();

  /// Adds etcd's size and version to the report.
  void measure();
}
