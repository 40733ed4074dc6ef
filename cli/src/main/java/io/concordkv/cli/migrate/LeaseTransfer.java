package io.concordkv.cli.migrate;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.LeaseStatus;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Grants the leases of the source in the target, with the same ids.
///
/// An API call can grant a lease only with its full time. So a lease with a time of at most
/// [#SESSION_SECONDS] gets the full time again, as after a restore: its client renews it. A longer
/// lease gets the time that remains. Short leases are renewed here until the migration ends.
///
/// A key with a lease never becomes permanent. A lease that has ended at the source is granted for
/// [#LEAST_SECONDS]; the deletion of its keys then arrives as a change of the source.
final class LeaseTransfer implements AutoCloseable {
  static final long SESSION_SECONDS = 300;
  private static final long LEAST_SECONDS = 5;
  private static final long PERIOD_MILLIS = 500;

  private final PatientClient source;
  private final PatientClient target;

  /// Granted time in seconds by lease.
  private final Map<Long, Long> granted = new ConcurrentHashMap<>();

  private final Map<Long, Long> renewedNanos = new ConcurrentHashMap<>();
  private final AtomicInteger lost = new AtomicInteger();
  private final Thread renewals = Thread.ofVirtual().name("lease-renewals").unstarted(this::renew);

  LeaseTransfer(PatientClient source, PatientClient target) {
    this.source = source;
    this.target = target;
  }

  /// Grants all leases of the source, and starts the renewals.
  void start() throws InterruptedException {
    renewals.start();
    var leases = source.call(client -> client.lease().list()).getLeasesList();
    ConcurrentCalls.forEach(leases.stream().map(LeaseStatus::getID).toList(), this::inTarget);
  }

  /// Starts the renewals only. Leases are granted when a key needs them.
  void startEmpty() {
    renewals.start();
  }

  /// Number of leases in the target.
  long count() {
    return granted.size();
  }

  /// Grants `lease` in the target unless that is done, and returns it.
  long inTarget(long lease) throws InterruptedException {
    if (lease != 0 && !granted.containsKey(lease)) {
      long seconds = seconds(source.call(client -> client.lease().timeToLive(lease, false)));
      granted.put(lease, grant(lease, seconds));
      if (seconds <= SESSION_SECONDS) {
        renewedNanos.put(lease, System.nanoTime());
      }
    }
    return lease;
  }

  /// etcd cuts the remaining time to whole seconds, so 0 means up to one second. A revoked lease
  /// has no granted time.
  private static long seconds(LeaseTimeToLiveResponse state) {
    long full = state.getGrantedTTL();
    return full > 0 && full <= SESSION_SECONDS
        ? full
        : Math.max(LEAST_SECONDS, Math.min(full, state.getTTL() + 1));
  }

  private long grant(long lease, long seconds) throws InterruptedException {
    while (true) {
      try {
        return target.call(client -> client.lease().grant(seconds, lease)).getTTL();
      } catch (ClientException.OutcomeUnknown e) {
        // The next attempt shows whether the lease exists.
      } catch (ClientException.Rejected e) {
        if (!ServerErrors.is(e, ErrorCode.LEASE_EXISTS)) {
          throw e;
        }
        revokeEmpty(lease);
      }
    }
  }

  /// Revokes a lease that an interrupted run has granted, to grant it again with the time that is
  /// left now.
  private void revokeEmpty(long lease) throws InterruptedException {
    var existing = target.call(client -> client.lease().timeToLive(lease, true));
    if (existing.getKeysCount() > 0) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the lease %016x exists in both clusters, and has keys in the target that do not belong to this migration: revoke it there (concord lease revoke %016x), which deletes these keys"
              .formatted(lease, lease));
    }
    try {
      var _ = target.call(client -> client.lease().revoke(lease));
    } catch (ClientException.OutcomeUnknown e) {
      // The next grant shows whether the lease exists.
    } catch (ClientException.Rejected e) {
      if (!e.isNotFound()) {
        throw e;
      }
    }
  }

  /// Renews the short leases once, so that each has its full time for the switch of its client.
  ///
  /// @throws CommandFailure if one has expired in the target
  void renewAll() throws InterruptedException {
    ConcurrentCalls.forEach(List.copyOf(renewedNanos.keySet()), this::renew);
    if (lost.get() > 0) {
      throw new CommandFailure(
          ExitCode.ERROR,
          lost
              + " leases expired in the target before the migration was complete: repeat the"
              + " command, which restores their keys");
    }
  }

  private void renew() {
    try {
      while (true) {
        long now = System.nanoTime();
        var due =
            renewedNanos.entrySet().stream()
                .filter(each ->
                    now - each.getValue()
                        > TimeUnit.SECONDS.toNanos(granted.getOrDefault(each.getKey(), 0L)) / 3)
                .map(Map.Entry::getKey)
                .toList();
        ConcurrentCalls.forEach(due, this::renew);
        Thread.sleep(PERIOD_MILLIS);
      }
    } catch (InterruptedException closed) {
      // The migration has ended.
    }
  }

  private void renew(long lease) {
    long now = System.nanoTime();
    try {
      var _ = target.client().lease().keepAliveOnce(lease);
      renewedNanos.computeIfPresent(lease, (_, _) -> now);
    } catch (ClientException.Rejected e) {
      if (e.isNotFound() && renewedNanos.remove(lease) != null) {
        lost.incrementAndGet();
      }
    } catch (ClientException e) {
      // The next period tries again.
    }
  }

  @Override
  public void close() {
    renewals.interrupt();
  }
}
