package io.concordkv.cli.shadow;

import io.concordkv.cli.print.GoText;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.client.ClientException;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Keeps all leases of an etcd alive. An expiry there would delete keys at a revision of its own.
/// Any thread may call it.
final class EtcdKeepAlive {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final long MAX_PERIOD_SECONDS = 3600;

  private final EtcdCluster etcd;

  /// The time of the next renewal for each lease that etcd has.
  private final Map<Long, Long> dueNanos = new ConcurrentHashMap<>();

  EtcdKeepAlive(EtcdCluster etcd) {
    this.etcd = etcd;
  }

  boolean knows(long id) {
    return dueNanos.containsKey(id);
  }

  /// The next call of [#renew] renews a new lease.
  void add(long id) {
    dueNanos.putIfAbsent(id, System.nanoTime());
  }

  void remove(long id) {
    dueNanos.remove(id);
  }

  void renewAll() throws InterruptedException {
    long now = System.nanoTime();
    etcd.leases().forEach(id -> dueNanos.put(id, now));
    renew();
  }

  /// Renews each lease after a quarter of its time.
  void renew() throws InterruptedException {
    long now = System.nanoTime();
    var due = dueNanos.entrySet().stream().filter(each -> now - each.getValue() >= 0);
    ConcurrentCalls.forEach(due.map(Map.Entry::getKey).toList(), id -> renew(id, now));
  }

  private void renew(long id, long now) {
    long ttl;
    try {
      ttl = etcd.client().lease().keepAliveOnce(id).getTTL();
    } catch (ClientException failure) {
      if (failure instanceof ClientException.Rejected rejected && rejected.isNotFound()) {
        ttl = 0;
      } else {
        throw new ShadowObstacle(
            "etcd does not renew the lease %s (%s). If it has expired under a fence, restart all members"
                .formatted(GoText.leaseId(id), failure.getMessage()));
      }
    }
    if (ttl <= 0) {
      dueNanos.remove(id);
    } else {
      dueNanos.replace(id, now + TimeUnit.SECONDS.toNanos(Math.min(ttl, MAX_PERIOD_SECONDS)) / 4);
    }
  }

  void renewUntilInterrupted() {
    try {
      while (true) {
        Thread.sleep(POLL);
        renew();
      }
    } catch (InterruptedException | CancellationException | ShadowObstacle ended) {
      // The follower renews them from now on, and notices an expiry.
    }
  }
}
