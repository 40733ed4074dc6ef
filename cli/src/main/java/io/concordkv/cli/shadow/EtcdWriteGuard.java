package io.concordkv.cli.shadow;

import java.util.concurrent.locks.ReentrantLock;

/// Serializes the changes of reverse replication, and allows them only while etcd is an exact copy.
final class EtcdWriteGuard {
  private final ShadowParts parts;
  private final ReentrantLock lock = new ReentrantLock(true);

  interface Writes {
    void run() throws InterruptedException;
  }

  /// etcd is not at the last confirmed revision, or a difference is open.
  static final class Unconfirmed extends RuntimeException {
    Unconfirmed() {
      super(null, null, false, false);
    }
  }

  EtcdWriteGuard(ShadowParts parts) {
    this.parts = parts;
  }

  /// Checks etcd, and runs `writes`. Each of its calls also needs `ReplicatorEpoch.requireCurrent`.
  ///
  /// @throws Unconfirmed if another client may have written to etcd
  void run(Writes writes) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      check();
      writes.run();
    } finally {
      lock.unlock();
    }
  }

  /// The check of [#run]. No transaction may be in flight.
  void check() {
    var header = parts.etcd().header();
    var report = parts.epoch().figures();
    if (report.getOpenDifferences() > 0
        || header.getClusterId() != report.getEtcdCluster()
        || header.getRevision() != parts.progress().position()) {
      throw new Unconfirmed();
    }
  }
}
