package io.concordkv.cli.shadow;

import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.Endpoint;
import io.concordkv.member.print.GoText;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps all leases of an etcd alive. An expiry there would delete keys at a revision of its own.
/// Any thread may call it.
final class EtcdKeepAlive {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final long MAX_PERIOD_SECONDS = 3600;
  private static final int STREAM_LEASES = 500;

  /// After this time, the remaining leases of a stream are renewed by calls that fail over.
  private static final Duration STREAM_TIMEOUT = Duration.ofSeconds(2);

  private final EtcdCluster etcd;

  /// The time of the next renewal by lease. A lease without an entry is due.
  private final Map<Long, Long> dueNanos = new ConcurrentHashMap<>();

  private volatile boolean suspended;

  EtcdKeepAlive(EtcdCluster etcd) {
    this.etcd = etcd;
  }

  /// Stops or resumes [#renewDue], while a change in etcd is unexplained.
  void suspend(boolean suspend) {
    suspended = suspend;
  }

  /// Makes a lease due, because its ID may have had a longer TTL before.
  void reschedule(long id) {
    dueNanos.remove(id);
  }

  /// Makes all leases due, because another replicator may have replaced them.
  void rescheduleAll() {
    dueNanos.clear();
  }

  /// Renews all leases, and returns their TTLs in seconds by ID.
  ///
  /// @param member the member to try first, or null for any
  Map<Long, Long> renewAll(@Nullable Endpoint member) throws InterruptedException {
    return renew(etcd.leases().stream(), member);
  }

  /// Renews each new lease, and the others after a quarter of their TTL.
  void renewDue() throws InterruptedException {
    if (suspended) {
      return;
    }
    var all = new HashSet<Long>();
    // `EtcdCluster.leases` would wait for a silent member in each round.
    etcd.client().lease().list().getLeasesList().forEach(lease -> all.add(lease.getID()));
    dueNanos.keySet().retainAll(all);
    long now = System.nanoTime();
    var _ = renew(all.stream().filter(id -> now - dueNanos.getOrDefault(id, now) >= 0), null);
  }

  private Map<Long, Long> renew(Stream<Long> leases, @Nullable Endpoint member)
      throws InterruptedException {
    long now = System.nanoTime();
    var ids = leases.toList();
    // A concurrent `reschedule` removes this entry, and so prevails over an outdated TTL.
    ids.forEach(id -> dueNanos.put(id, now));
    var ttls = new ConcurrentHashMap<Long, Long>();
    ConcurrentCalls.forEach(
        ids.stream().gather(Gatherers.windowFixed(STREAM_LEASES)).toList(),
        part -> ttls.putAll(etcd.client().lease().tryKeepAlive(part, member, STREAM_TIMEOUT)));
    ConcurrentCalls.forEach(
        ids.stream().filter(id -> !ttls.containsKey(id)).toList(),
        id -> ttls.put(id, renewOne(id)));
    ttls.values().removeIf(ttl -> ttl <= 0);
    ttls.forEach((id, ttl) ->
        dueNanos.replace(
            id, now, now + TimeUnit.SECONDS.toNanos(Math.min(ttl, MAX_PERIOD_SECONDS)) / 4));
    return ttls;
  }

  /// Returns the TTL, or 0 if the lease does not exist.
  private long renewOne(long id) {
    try {
      return etcd.client().lease().keepAliveOnce(id).getTTL();
    } catch (ClientException failure) {
      if (failure instanceof ClientException.Rejected rejected && rejected.isNotFound()) {
        return 0;
      }
      throw new ShadowObstacle(
          "etcd does not renew the lease %s (%s). If it has expired under a fence, restart all members"
              .formatted(GoText.leaseId(id), failure.getMessage()));
    }
  }

  void renewUntilInterrupted() {
    try {
      while (true) {
        Thread.sleep(POLL);
        renewDue();
      }
    } catch (InterruptedException
        | CancellationException
        | ShadowObstacle
        | ClientException ended) {
      // The replicator renews them from now on, and notices an expiry.
    }
  }
}
