package io.concordkv.client;

import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.LeaseLeasesResponse;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeResponse;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Manages leases, which delete their keys when they expire.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class LeaseClient {
  private final CallRouter calls;

  LeaseClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Grants a lease and renews it until it is closed. Its id is random, so the request is repeated
  /// after a lost response: the cluster grants one lease.
  ///
  /// @param timeToLive rounded up to seconds; the cluster may grant more
  public Lease open(Duration timeToLive) {
    return open(
        timeToLive,
        calls.shards().sharded() ? 0 : ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE));
  }

  /// @param id 0 in a sharded keyspace, which chooses it. An unused second lease just expires
  private Lease open(Duration timeToLive, long id) {
    long sentNanos = System.nanoTime();
    long seconds = seconds(timeToLive);
    long granted = seconds;
    try {
      var request = LeaseGrantRequest.newBuilder().setTTL(seconds).setID(id).build();
      var answer = calls.awaitRead(LeaseGrpc.getLeaseGrantMethod(), request);
      id = answer.getID();
      granted = answer.getTTL();
    } catch (ClientException.Rejected e) {
      if (id != 0 && calls.shards().sharded()) {
        return open(timeToLive, 0); // this was the first answer of the keyspace
      }
      if (!e.errorName().equals("LEASE_EXISTS")) {
        throw e;
      }
      // An earlier attempt was executed, and the response with its time to live was lost.
      granted = 0;
    }
    if (System.nanoTime() - sentNanos > Duration.ofSeconds(granted).toNanos() / 3) {
      // The grant waited for a leader, so the lease is younger than its request.
      sentNanos = System.nanoTime();
      granted = keepAliveOnce(id).getTTL();
    }
    return new Lease(this, this::renew, id, granted, sentNanos);
  }

  private static long seconds(Duration timeToLive) {
    return Math.max(1, timeToLive.plusSeconds(1).minusNanos(1).toSeconds());
  }

  /// Grants a lease without renewals, and makes a write with it. Several members may get the
  /// request for the lease: an unused one just expires.
  <T> T expiring(Duration timeToLive, LongFunction<T> write) {
    var request = LeaseGrantRequest.newBuilder().setTTL(AtomicAdds.ttlSeconds(timeToLive)).build();
    long id = calls.awaitRead(LeaseGrpc.getLeaseGrantMethod(), request).getID();
    try {
      return write.apply(id);
    } catch (ClientException.Rejected notExecuted) {
      var _ =
          calls.read(
              LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
      throw notExecuted;
    }
  }

  /// Grants a lease with an ID that the cluster chooses. The caller must renew it;
  /// [#open(Duration)] does so automatically.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public LeaseGrantResponse grant(long ttlSeconds) {
    return grant(ttlSeconds, 0);
  }

  /// Grants a lease with the id `id`. Fails with [ClientException.Rejected] if it exists.
  ///
  /// @param id the ID of the new lease, or 0 to let the cluster choose one
  public LeaseGrantResponse grant(long ttlSeconds, long id) {
    return calls.awaitWrite(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(id).build());
  }

  /// Ends a lease and deletes its keys. In a sharded keyspace, a failed call may have deleted some
  /// of them; repeat it to delete the rest.
  ///
  /// @throws ClientException.Rejected with `LEASE_NOT_FOUND` if it has already ended
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public LeaseRevokeResponse revoke(long id) {
    return calls.awaitWrite(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  /// Revokes a lease. Its id is never used again, so several members may get the request.
  void end(long id) {
    try {
      var _ = CallRouter.await(revokeUntilGone(id, 0));
    } catch (ClientException.Rejected e) {
      if (!saysNotFound(e)) {
        throw e;
      }
    }
  }

  /// Returns the result of one attempt, and schedules the next one after a temporary failure.
  private CompletableFuture<LeaseRevokeResponse> revokeUntilGone(long id, int retries) {
    return calls
        .read(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build())
        .whenComplete((answer, why) -> {
          if (isTemporary(why) && !calls.closed()) {
            calls.later(
                RetryBackoff.millis(retries),
                () -> {
                  var _ = revokeUntilGone(id, retries + 1);
                });
          }
        });
  }

  private static boolean isTemporary(@Nullable Throwable why) {
    var cause = CallRouter.cause(why);
    return cause instanceof ClientException.Rejected rejected
        ? rejected.isTemporary() || rejected.errorName().equals("MEMORY_LIMIT")
        : cause instanceof ClientException;
  }

  boolean closed() {
    return calls.closed();
  }

  RenewalStream renewals() {
    return calls.renewals();
  }

  CompletableFuture<LeaseKeepAliveResponse> renew(long id, boolean shared) {
    var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
    return shared ? renewals().renew(id) : calls.read(LeaseGrpc.getLeaseKeepAliveMethod(), request);
  }

  static boolean saysNotFound(Throwable why) {
    return why instanceof ClientException.Rejected rejected
        && rejected.code() == Status.Code.NOT_FOUND;
  }

  /// Returns the reason for a lease that was lost because no renewal got a response.
  ClientException overdue(Duration timeToLive) {
    return calls.overdue("LeaseKeepAlive", timeToLive, "the time to live of the lease is over");
  }

  /// Renews a lease once. Fails with [ClientException.Rejected] if it does not exist, which the
  /// protocol reports as a time to live of zero.
  public LeaseKeepAliveResponse keepAliveOnce(long id) {
    return CallRouter.await(keepAliveOnceAsync(id));
  }

  /// [Renews a lease once][#keepAliveOnce(long)], without blocking. If the call fails, the future
  /// completes exceptionally.
  public CompletableFuture<LeaseKeepAliveResponse> keepAliveOnceAsync(long id) {
    return requireLease(renew(id, false));
  }

  CompletableFuture<LeaseKeepAliveResponse> requireLease(
      CompletableFuture<LeaseKeepAliveResponse> renewal) {
    return renewal.thenApply(answer -> {
      if (answer.getTTL() <= 0) {
        throw calls.rejected(Status.NOT_FOUND, "etcdserver: requested lease not found");
      }
      return answer;
    });
  }

  /// Internal to `concord shadow`; it may change in any release. Renews leases through one stream,
  /// without retries.
  ///
  /// @param endpoint the member to call, or null for the current one
  /// @return the TTLs in seconds by ID, with 0 for a lease that does not exist. After a failure or
  ///   `timeout`, the leases without a response are missing
  public Map<Long, Long> tryKeepAlive(
      Collection<Long> ids, @Nullable Endpoint endpoint, Duration timeout) {
    var token = CallRouter.await(calls.login().token());
    return BulkRenewal.run(
        calls.member(endpoint == null ? calls.preferred() : endpoint), token, ids, timeout);
  }

  /// Returns a lease's remaining time to live in seconds, without renewing it. The TTL is -1 if the
  /// lease does not exist.
  ///
  /// @param keys whether to list the attached keys
  public LeaseTimeToLiveResponse timeToLive(long id, boolean keys) {
    return calls.awaitRead(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build());
  }

  /// Returns the IDs of all leases. The call needs no leader, so the result may be stale.
  public LeaseLeasesResponse list() {
    return CallRouter.await(
        calls.localRead(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()));
  }
}
