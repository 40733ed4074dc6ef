package io.concordkv.client;

import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.internal.thread.ClientTimer;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A lease that is renewed until it is closed or lost.
///
/// The owner of a lock may rely on [#alive] only while the cluster keeps the lease. So the lease
/// ends here when its time to live has passed since the last successful request was sent. The
/// cluster counts from a later time, the arrival of the request. A failed renewal changes nothing:
/// others follow until the deadline. Only the response `lease not found` ends a lease earlier.
public final class Lease implements AutoCloseable {
  /// Number of renewals in the time to live, if all succeed.
  private static final int RENEWALS = 3;

  /// Fraction of the time to live after which an unanswered renewal is followed by the next one.
  private static final int RETRIES = 6;

  private static final long MAX_RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  /// Maximum number of unanswered renewals that have calls of their own.
  private static final int MAX_OPEN = 5;

  /// The requests and the clock of a lease.
  interface Environment {
    /// @param shared whether the renewal uses the client's stream, without retries
    CompletableFuture<LeaseKeepAliveResponse> renew(long id, boolean shared);

    default long nanoTime() {
      return System.nanoTime();
    }

    default Future<?> after(long nanos, Runnable task) {
      return ClientTimer.LEASES.after(nanos, TimeUnit.NANOSECONDS, task);
    }
  }

  private final LeaseClient client;
  private final Environment env;
  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<Throwable> lost = new CompletableFuture<>();
  private final CompletableFuture<Throwable> expiry = new CompletableFuture<>();

  // Only code that holds the lock of this object writes the fields below. `alive` takes no lock,
  // because a virtual thread that waits for one can delay the renewals.
  private volatile long deadlineNanos;
  private volatile boolean ended;
  private long renewalNanos;
  private int open;

  /// The renewals since the last successful one. They alternate between the shared stream and a
  /// call of their own.
  private int attempts;

  /// Whether the client is closed.
  private boolean orphaned;

  private @Nullable Future<?> timer;
  private @Nullable Throwable failure;

  /// @param sentNanos [System#nanoTime] before the request that `ttlSeconds` responses was sent
  Lease(LeaseClient client, Environment env, long id, long ttlSeconds, long sentNanos) {
    this.client = client;
    this.env = env;
    this.id = id;
    this.ttlNanos = Duration.ofSeconds(ttlSeconds).toNanos();
    this.deadlineNanos = sentNanos + ttlNanos;
    this.renewalNanos = sentNanos + ttlNanos / RENEWALS;
    client.renewals().add(this);
    schedule();
  }

  /// The ID to pass to a put, so that the key is deleted when this lease ends.
  public long id() {
    return id;
  }

  /// Whether the cluster is certain to keep the lease. Once false, it stays false.
  public boolean alive() {
    return !ended && (env.nanoTime() - deadlineNanos < 0 || isJustRenewed());
  }

  /// With the lock, no renewal can extend a deadline that has passed.
  private synchronized boolean isJustRenewed() {
    return env.nanoTime() - deadlineNanos < 0;
  }

  /// Completes with the reason when the lease is lost; never if it is closed before.
  public CompletableFuture<Throwable> lost() {
    return ClientThreads.isolated(lost);
  }

  private synchronized void schedule() {
    if (timer != null) {
      timer.cancel(false);
    }
    if (!ended && !orphaned) {
      long now = env.nanoTime();
      long pause = Math.min(renewalNanos - now, deadlineNanos - now);
      timer = env.after(pause, this::keep);
    }
  }

  private void keep() {
    if (!alive()) {
      lose(reason());
    } else if (client.closed()) {
      expireWithoutClient();
    } else {
      int attempt = dueAttempt();
      schedule();
      if (attempt >= 0) {
        renew(attempt % 2 == 0);
      }
    }
  }

  /// The lease of a closed client is lost at its deadline. The timer keeps neither of them
  /// reachable.
  synchronized void expireWithoutClient() {
    if (!ended && !orphaned) {
      orphaned = true;
      schedule();
      var _ =
          expiry
              .completeOnTimeout(reason(), deadlineNanos - env.nanoTime(), TimeUnit.NANOSECONDS)
              .thenAccept(lost::complete);
    }
  }

  /// Returns the number of the renewal to send now; negative: none is due.
  private synchronized int dueAttempt() {
    long now = env.nanoTime();
    if (now - renewalNanos < 0) {
      return -1;
    }
    renewalNanos = now + Math.min(MAX_RETRY_NANOS, ttlNanos / RETRIES);
    if (open >= MAX_OPEN) {
      // The shared stream bounds its own renewals, and may work while the calls wait.
      return 0;
    }
    open += attempts % 2;
    return attempts++;
  }

  private void renew(boolean shared) {
    long sentNanos = env.nanoTime();
    var _ =
        client
            .requireLease(env.renew(id, shared))
            .whenComplete((answer, failed) -> {
              var why = CallRouter.cause(failed);
              ended(shared, why);
              if (why == null) {
                renewed(sentNanos, answer);
              } else if (LeaseClient.saysNotFound(why)) {
                lose(why);
              }
            });
  }

  /// Notes the end of a renewal. If the first one fails on the stream, a call follows at once.
  private synchronized void ended(boolean shared, @Nullable Throwable why) {
    if (!shared) {
      open--;
      failure = why == null ? failure : why;
    } else if (why != null && attempts == 1) {
      renewalNanos = env.nanoTime();
      schedule();
    }
  }

  private synchronized void renewed(long sentNanos, LeaseKeepAliveResponse answer) {
    long deadline = sentNanos + Duration.ofSeconds(answer.getTTL()).toNanos();
    // A response after the deadline is too late: the owner may already know that the lease is lost.
    if (alive() && deadline - deadlineNanos > 0) {
      deadlineNanos = deadline;
      renewalNanos = sentNanos + ttlNanos / RENEWALS;
      failure = null;
      attempts = 0;
      schedule();
    }
  }

  private void lose(Throwable why) {
    if (end()) {
      lost.complete(why);
    }
  }

  private synchronized Throwable reason() {
    return failure == null ? client.overdue(Duration.ofNanos(ttlNanos)) : failure;
  }

  /// Ends the lease for its owner. Returns false if it has already ended.
  private boolean end() {
    synchronized (this) {
      if (ended) {
        return false;
      }
      ended = true;
      expiry.cancel(false);
      schedule();
    }
    client.renewals().remove(this);
    return true;
  }

  /// Stops the renewals and revokes the lease, which deletes its keys. After a temporary failure,
  /// the client keeps trying in the background until the lease is gone or the client is closed.
  @Override
  public void close() {
    boolean revoke = alive();
    if (end() && revoke) {
      client.end(id);
    }
  }
}
