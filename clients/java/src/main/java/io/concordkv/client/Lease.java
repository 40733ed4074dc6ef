package io.concordkv.client;

import io.concordkv.client.thread.ClientThreads;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A lease that is renewed until it is closed or lost.
///
/// The owner of a lock may rely on [#alive] only while the cluster keeps the lease. So the lease
/// ends here when its time to live has passed since the last successful request was sent. The
/// cluster counts from a later time, the arrival of the request. A failed renewal changes nothing:
/// others follow until the deadline. Only the answer `lease not found` ends a lease earlier.
public final class Lease implements AutoCloseable {
  /// Number of renewals in the time to live, if all succeed.
  private static final int RENEWALS = 3;

  /// Fraction of the time to live after which an unanswered renewal is followed by the next one.
  private static final int RETRIES = 6;

  private static final long MAX_RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  /// Maximum number of unanswered renewals.
  private static final int MAX_OPEN = 5;

  private final LeaseClient client;
  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<Throwable> lost = new CompletableFuture<>();
  private final CompletableFuture<Throwable> expiry = new CompletableFuture<>();
  private final Thread keeper;

  // The fields below are guarded by this.
  private long deadlineNanos;
  private long renewalNanos;
  private int open;
  private boolean ended;
  private @Nullable Throwable failure;

  /// @param sentNanos [System#nanoTime] before the request that `ttlSeconds` answers was sent
  Lease(LeaseClient client, long id, long ttlSeconds, long sentNanos) {
    this.client = client;
    this.id = id;
    this.ttlNanos = Duration.ofSeconds(ttlSeconds).toNanos();
    this.deadlineNanos = sentNanos + ttlNanos;
    this.renewalNanos = sentNanos + ttlNanos / RENEWALS;
    this.keeper = ClientThreads.start("lease-" + Long.toHexString(id), this::keep);
  }

  /// The ID to pass to a put, so that the key is deleted when this lease ends.
  public long id() {
    return id;
  }

  /// Whether the cluster is certain to keep the lease. Once false, it stays false.
  public synchronized boolean alive() {
    return !ended && System.nanoTime() - deadlineNanos < 0;
  }

  /// Completes with the reason when the lease is lost; never if it is closed before.
  public CompletableFuture<Throwable> lost() {
    return lost.copy();
  }

  private void keep() {
    try {
      while (alive()) {
        if (renewalIsDue()) {
          renew();
        }
        if (client.awaitClose(pauseNanos())) {
          expireWithoutThread();
          return;
        }
      }
    } catch (InterruptedException closed) {
      return;
    }
    if (end()) {
      lost.complete(reason());
    }
  }

  /// The lease of a closed client is lost at its deadline. The timer keeps neither of them
  /// reachable.
  private synchronized void expireWithoutThread() {
    if (!ended) {
      var unused =
          expiry
              .completeOnTimeout(reason(), deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
              .thenAcceptAsync(lost::complete);
    }
  }

  private synchronized long pauseNanos() {
    return Math.max(0, Math.min(renewalNanos, deadlineNanos) - System.nanoTime());
  }

  private synchronized boolean renewalIsDue() {
    long now = System.nanoTime();
    if (now - renewalNanos < 0) {
      return false;
    }
    renewalNanos = now + Math.min(MAX_RETRY_NANOS, ttlNanos / RETRIES);
    boolean due = open < MAX_OPEN;
    open += due ? 1 : 0;
    return due;
  }

  private void renew() {
    long sentNanos = System.nanoTime();
    var unused =
        client
            .keepAliveOnceAsync(id)
            .whenComplete((answer, why) -> {
              if (why == null) {
                renewed(sentNanos, answer);
              } else {
                failed(
                    why instanceof CompletionException e && e.getCause() != null
                        ? e.getCause()
                        : why);
              }
            });
  }

  private synchronized void renewed(long sentNanos, LeaseKeepAliveResponse answer) {
    open--;
    long deadline = sentNanos + Duration.ofSeconds(answer.getTTL()).toNanos();
    // An answer after the deadline is too late: the owner may already know that the lease is lost.
    if (alive() && deadline - deadlineNanos > 0) {
      deadlineNanos = deadline;
      renewalNanos = sentNanos + ttlNanos / RENEWALS;
      failure = null;
    }
  }

  private void failed(Throwable why) {
    synchronized (this) {
      open--;
      failure = why;
    }
    if (LeaseClient.saysNotFound(why) && end()) {
      keeper.interrupt();
      lost.complete(why);
    }
  }

  private synchronized Throwable reason() {
    return failure == null ? client.overdue(Duration.ofNanos(ttlNanos)) : failure;
  }

  /// Ends the lease for its owner. Returns false if it has already ended.
  private synchronized boolean end() {
    boolean first = !ended;
    ended = true;
    expiry.cancel(false);
    return first;
  }

  /// Stops the renewals and revokes the lease, which deletes its keys. After a temporary failure,
  /// the client keeps trying in the background until the lease is gone or the client is closed.
  @Override
  public void close() {
    boolean revoke = alive();
    if (end()) {
      keeper.interrupt();
      if (revoke) {
        client.end(id);
      }
    }
  }
}
