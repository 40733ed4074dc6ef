package io.concordkv.shadow;

import java.time.Duration;

/// Copies and compares the data during one term of a replicator.
public interface ShadowCopy {
  /// The parts that outlast a term.
  interface Source {
    ShadowCopy open(FollowerTerm term);

    /// Renews the leases of etcd that are due, also new ones.
    void renewLeases() throws InterruptedException;
  }

  ShadowDirection direction();

  /// Waits at most for `timeout`. Returns whether the copy has `revision`.
  boolean await(long revision, Duration timeout) throws InterruptedException;

  /// Compares a few keys. Like the next two methods, it reports differences to the term.
  void sample() throws InterruptedException;

  void compareAll() throws InterruptedException;

  void compareCounts(long revision) throws InterruptedException;

  /// Gives the term the present figures, without a call to a store.
  void report();

  /// Gives the term the size and version of etcd.
  void measure();
}
