package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Reply;
import io.concordkv.node.members.UserReplication;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Whether the default keyspace has authentication, which protects all other keyspaces, too.
///
/// Each keyspace has its own log, so a member can serve it while its replica of `default` still
/// lacks an `auth enable`. The member therefore admits clients without a login only under a lease:
///
/// 1. A linearizable read of `default` confirms for one second that authentication is off. Calls
///    renew the lease in the background, and wait only if it has ended.
/// 2. `auth enable` responds only after that second, when all leases have ended.
///
/// A member that has heard neither the leader nor a majority for a second renews the lease by
/// itself if it has never seen a user or role. So in a cluster without users, a keyspace needs only
/// its own quorum, and serializable reads need none. `auth enable` and restores first end that
/// right at every member ([UserReplication]).
public final class ClusterAuthentication {
  private static final Duration LEASE = UserReplication.LEASE;

  /// The interval at which a member without a confirmation checks whom it hears.
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  private static final int MAX_WAITING = 100_000;

  private final Env env;
  private final HostedShard defaultShard;
  private final UserReplication users;
  private final BooleanSupplier hearsCluster;

  /// Whether the local replica has authentication. Written by the loop, read by any thread.
  private volatile boolean enabled;

  /// The end of the lease, by the node's clock. Written by the loop, read by any thread.
  private volatile long leaseEndNanos;

  /// Whether a renewal is posted or under way.
  private final AtomicBoolean renewing = new AtomicBoolean();

  /// The calls that wait for a lease, oldest first. Only the loop uses them.
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  /// The last time at which the member is known to have heard the cluster, or at which it began to
  /// check that. Only the loop uses it.
  private long heardNanos;

  /// The time of the last such check. Only the loop uses it.
  private long checkedNanos;

  private record Waiting(long sinceNanos, Reply<Boolean> reply) {}

  /// @param hearsCluster whether this member hears the leader or a majority; called on the loop
  public ClusterAuthentication(
      Env env, HostedShard defaultShard, UserReplication users, BooleanSupplier hearsCluster) {
    this.env = env;
    this.defaultShard = defaultShard;
    this.users = users;
    this.hearsCluster = hearsCluster;
    leaseEndNanos = now();
    heardNanos = leaseEndNanos;
    checkedNanos = leaseEndNanos;
    defaultShard.access().observe(now -> enabled = now);
  }

  private long now() {
    return env.clock().nanos();
  }

  /// Whether this member knows that authentication is enabled.
  public boolean isEnabled() {
    return enabled;
  }

  /// Whether this member is certain that authentication is off.
  public boolean isOff() {
    // The loop applies `auth enable` before it renews the lease, so the lease is read first.
    long leftNanos = leaseEndNanos - now();
    if (enabled) {
      return false;
    }
    if (leftNanos < LEASE.toNanos() / 2 && renewing.compareAndSet(false, true)) {
      env.loop().post(() -> new Renewal().start());
    }
    return leftNanos > 0;
  }

  private void await(Runnable next, Consumer<ConcordException> refused) {
    env.loop()
        .post(() -> {
          if (isOff() || enabled) {
            next.run();
          } else if (waiting.size() < MAX_WAITING) {
            waiting.add(new Waiting(now(), Reply.from(_ -> next.run(), refused)));
          } else {
            refused.accept(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
          }
        });
  }

  /// Returns a handler that starts `next` as soon as [#isEnabled] is certain.
  public <Q, A> ServerCallHandler<Q, A> whenKnown(ServerCallHandler<Q, A> next) {
    return (call, headers) -> {
      if (isOff() || enabled) {
        return next.startCall(call, headers);
      }
      var late = new LateListener<Q>();
      await(
          Context.current().wrap(() -> late.start(next.startCall(call, headers))),
          why -> call.close(ErrorStatuses.of(why), new Metadata()));
      return late;
    };
  }

  /// Completes `ready` when no member can renew its lease by itself any more, or fails it. Call it
  /// before `auth enable` is proposed, on any thread.
  public void prepareEnable(Reply<Boolean> ready) {
    var cluster = defaultShard.stateMachine();
    defaultShard
        .access()
        .whetherEnforced(
            ready,
            enforced -> {
              if (!cluster.auth().used()) {
                // The proposal could follow a new keyspace and a new root that a member misses.
                ready.failed(new ConcordException(ErrorCode.ROOT_USER_NOT_FOUND));
              } else if (enforced) {
                ready.done(true);
              } else {
                users.await(() -> ready.done(true), ready::failed);
              }
            });
  }

  /// Runs `done` when no member admits clients without a login any more. Call it on the loop, after
  /// `auth enable` is applied.
  public void afterLeases(Runnable done) {
    users.afterLeases(done);
  }

  /// One linearizable read of `default`. It runs on the loop.
  private final class Renewal {
    private final long startNanos = now();

    private boolean ended;

    void start() {
      defaultShard
          .access()
          .whetherEnforced(Reply.<Void>from(_ -> {}, this::failed), _ -> confirmed());
      checkLater();
    }

    private void checkLater() {
      var _ = env.loop().after(CHECK_INTERVAL, this::checkContact);
    }

    private void checkContact() {
      if (ended) {
        return;
      }
      long nanos = now();
      if (hearsCluster.getAsBoolean() || nanos - checkedNanos > LEASE.toNanos()) {
        heardNanos = nanos;
      } else if (nanos - heardNanos >= LEASE.toNanos()
          && (enabled || users.rulesOutAuthentication())) {
        grant(nanos);
      }
      checkedNanos = nanos;
      checkLater();
    }

    private void confirmed() {
      grant(startNanos);
      end();
      // The read was slow, and calls have arrived after the end of its lease.
      if (!waiting.isEmpty()) {
        var _ = isOff();
      }
    }

    private void failed(ConcordException error) {
      end();
      while (!waiting.isEmpty()) {
        waiting.remove().reply.failed(error);
      }
    }

    private void end() {
      ended = true;
      renewing.set(false);
    }

    private void grant(long fromNanos) {
      leaseEndNanos = fromNanos + LEASE.toNanos();
      while (!waiting.isEmpty() && (enabled || waiting.element().sinceNanos - leaseEndNanos < 0)) {
        waiting.remove().reply.done(true);
      }
    }
  }
}
