package io.concordkv.client;

import io.concordkv.client.internal.connect.CallTrace;
import io.concordkv.client.internal.connect.PrefixedPaths;
import io.concordkv.client.internal.connect.StreamSlots;
import io.concordkv.client.internal.failure.CallFailure;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.TransportRefusals;
import io.concordkv.client.internal.site.NearestSite;
import io.concordkv.client.internal.site.PrimaryGenerations;
import io.concordkv.client.internal.watch.SharedWatches;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.tls.context.TlsContext;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The connection to one endpoint, and the known state of its member.
final class MemberConnection {
  /// Time after a response in which a member gets requests without a check.
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// Time for which all quiet watches rely on one check.
  private static final long CHECKED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Limit of the repetitions of a check that the other side has refused unprocessed.
  private static final int MAX_REFUSED_CHECKS = 3;

  /// The result of each check at a member without a leader.
  private static final Status NO_LEADER =
      Status.UNAVAILABLE.withDescription("etcdserver: no leader");

  private static final Health WITHOUT_KEYSPACES =
      new Health.Unreachable(PrefixedPaths.NO_KEYSPACES);

  private static final Metadata NEEDS_LEADER = new Metadata();

  /// For calls without further headers. It never changes.
  static final Metadata NO_HEADERS = new Metadata();

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  static {
    NEEDS_LEADER.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
  }

  /// Headers that etcd never sends. A cluster has no history in its first moments.
  private static final Set<String> OWN_HEADERS =
      Set.of("concord-history", "concord-member", "concord-leader");

  private static final long AVOID_STORE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Endpoint endpoint;
  private final Function<StreamSlots, ManagedChannel> channels;
  private final ManagedChannel channel;
  private final StreamSlots slots = new StreamSlots();
  private @Nullable SharedWatches watches;
  private final @Nullable TlsContext tls;
  private final ProxyRule proxy;
  private final PrimaryGenerations generations;

  /// Whether calls select a keyspace other than `default`. An etcd would ignore that selection.
  private final boolean needsKeyspaces;

  /// The same connection, for calls that a member must refuse while it knows no leader.
  private final Channel needingLeader;

  private final Duration dialTimeout;
  private volatile long servedNanos = System.nanoTime() - FRESH_NANOS;
  private volatile long checkedNanos = System.nanoTime() - CHECKED_NANOS;
  private volatile @Nullable Metadata checkedHeaders;
  private volatile long txnUntilNanos = System.nanoTime();
  private @Nullable CompletableFuture<Health> check;
  private final AtomicReference<@Nullable MemberConnection> renewals = new AtomicReference<>();
  private volatile NearestSite.Distance distance = NearestSite.Distance.UNKNOWN;

  /// The result of a check.
  sealed interface Health {
    /// The member responds and knows a leader.
    record Serving() implements Health {}

    /// The member responds and knows no leader.
    record Leaderless(Status status) implements Health {}

    /// The member is connected, but did not respond within the dial timeout.
    record Silent(Status status) implements Health {}

    /// No connection could be opened, or the server must not get the calls of this client.
    record Unreachable(Status status) implements Health {}
  }

  /// @param tls the TLS context, or null for a plain connection
  MemberConnection(
      Endpoint endpoint,
      Function<StreamSlots, ManagedChannel> channels,
      @Nullable TlsContext tls,
      ProxyRule proxy,
      Duration dialTimeout,
      PrimaryGenerations generations,
      boolean needsKeyspaces) {
    this.needsKeyspaces = needsKeyspaces;
    this.generations = generations;
    this.endpoint = endpoint;
    this.tls = tls;
    this.proxy = proxy;
    this.channels = channels;
    this.channel = channels.apply(slots);
    this.needingLeader =
        ClientInterceptors.intercept(
            channel, MetadataUtils.newAttachHeadersInterceptor(NEEDS_LEADER));
    this.dialTimeout = dialTimeout;
  }

  Endpoint endpoint() {
    return endpoint;
  }

  /// Whether transactions in an etcd keyspace commit with `Store`. It needs a header of ConcordKV
  /// in the last successful check, which etcd never sends.
  boolean hasStore() {
    var headers = checkedHeaders;
    return headers != null
        && headers.containsKey(CallTrace.HISTORY)
        && System.nanoTime() - txnUntilNanos >= 0;
  }

  /// Lets transactions commit with `Txn` for a while, because the member has rejected `Store`.
  void avoidStore() {
    txnUntilNanos = System.nanoTime() + AVOID_STORE_NANOS;
  }

  NearestSite.Distance distance() {
    return distance;
  }

  StreamSlots slots() {
    return slots;
  }

  /// @param lock the lock of the client's watches, which the caller holds
  SharedWatches watches(Object lock) {
    if (watches == null) {
      watches = new SharedWatches(lock, this::watchCall);
    }
    return watches;
  }

  private <Q, A> ClientCall<Q, A> watchCall(MethodDescriptor<Q, A> method, String token) {
    return call(method, CallOptions.DEFAULT, false, token);
  }

  /// Returns a second connection to the member, which only renewals use. [RenewalStream] calls it
  /// under its lock.
  MemberConnection forRenewals() {
    var second = renewals.get();
    if (second == null) {
      second =
          new MemberConnection(
              endpoint, channels, tls, proxy, dialTimeout, generations, needsKeyspaces);
      renewals.set(second);
      if (channel.isShutdown()) {
        second.close();
      }
    }
    return second;
  }

  boolean hasJustPassedCheck() {
    return System.nanoTime() - checkedNanos < CHECKED_NANOS;
  }

  /// Whether another cluster has become the primary since the last successful check.
  boolean isOutdated() {
    return generations.isOutdated(checkedHeaders);
  }

  /// Whether the connection uses TLS.
  boolean secure() {
    return tls != null;
  }

  /// Returns the reason for a failed connection, with its proxy.
  String explain(String reason) {
    return endpoint.unix() ? reason : proxy.explain(reason);
  }

  /// Whether the member has recently served a call and is still connected.
  boolean fresh() {
    return System.nanoTime() - servedNanos < FRESH_NANOS
        && channel.getState(false) == ConnectivityState.READY;
  }

  /// Has the member checked before its next call.
  void distrust() {
    servedNanos = System.nanoTime() - FRESH_NANOS;
  }

  /// Call it after each response of a member that can serve.
  void served() {
    servedNanos = System.nanoTime();
  }

  /// Whether a check has failed because the member knows no leader.
  static boolean saysNoLeader(Status checked) {
    return NO_LEADER.equals(checked);
  }

  /// Creates a call, and opens a connection if there is none.
  ///
  /// @param needsLeader whether the member must refuse the call while it knows no leader
  /// @param token identifies the user, or is empty for a call without one
  <Q, A> ClientCall<Q, A> call(
      MethodDescriptor<Q, A> method, CallOptions options, boolean needsLeader, String token) {
    return call(method, options, needsLeader, token, NO_HEADERS);
  }

  /// Creates a call with further headers, and opens a connection if there is none.
  <Q, A> ClientCall<Q, A> call(
      MethodDescriptor<Q, A> method,
      CallOptions options,
      boolean needsLeader,
      String token,
      Metadata more) {
    if (token.isEmpty() && more.keys().isEmpty()) {
      return (needsLeader ? needingLeader : channel).newCall(method, options);
    }
    var headers = new Metadata();
    headers.merge(more);
    if (!token.isEmpty()) {
      headers.put(TOKEN, token);
    }
    return MetadataUtils.newAttachHeadersInterceptor(headers)
        .interceptCall(method, options, needsLeader ? needingLeader : channel);
  }

  /// Checks whether the member can serve, within the dial timeout. Concurrent callers share one
  /// check.
  synchronized CompletableFuture<Health> check() {
    var current = check;
    if (current == null || current.isDone()) {
      current = new CompletableFuture<>();
      check = current;
      start(current, 0);
    }
    return current;
  }

  /// Checks the member before a call that no [MemberSearch] precedes, if that call selects a
  /// keyspace.
  ///
  /// @throws ClientException.Unreachable unless the server has shown that it has keyspaces
  void requireKeyspaces() {
    var health = needsKeyspaces ? CallRouter.await(check()) : null;
    if (health instanceof Health.Silent silent) {
      throw ClientException.Unreachable.of(Map.of(this, silent.status()));
    } else if (health instanceof Health.Unreachable unreachable) {
      throw ClientException.Unreachable.of(Map.of(this, unreachable.status()));
    }
  }

  private void start(CompletableFuture<Health> result, int refusals) {
    try {
      ask(result, refusals);
    } catch (RuntimeException notStarted) {
      // An open check would be shared by all later callers.
      result.complete(new Health.Unreachable(Status.UNAVAILABLE.withCause(notStarted)));
    }
  }

  private void ask(CompletableFuture<Health> result, int refusals) {
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // Otherwise gRPC would repeat the last failure until its own backoff ends.
      channel.enterIdle();
    }
    boolean connected = channel.getState(true) == ConnectivityState.READY;
    if (!connected) {
      // The new connection may reach another server.
      distrust();
    }
    boolean queued = slots.isFull();
    var trace = new CallTrace();
    var options =
        trace.follow(
            CallOptions.DEFAULT.withDeadlineAfter(dialTimeout.toMillis(), TimeUnit.MILLISECONDS));
    var headers = new AtomicReference<Metadata>();
    long startNanos = System.nanoTime();
    ClientCalls.asyncUnaryCall(
        MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>())
            .interceptCall(HealthGrpc.getCheckMethod(), options, needingLeader),
        HealthCheckRequest.getDefaultInstance(),
        new StreamObserver<HealthCheckResponse>() {
          @Override
          public void onNext(HealthCheckResponse value) {}

          @Override
          public void onCompleted() {
            var received = Objects.requireNonNullElse(headers.get(), NO_HEADERS);
            if (needsKeyspaces && Collections.disjoint(received.keys(), OWN_HEADERS)) {
              result.complete(WITHOUT_KEYSPACES);
              return;
            }
            if (generations.isOutdated(headers.get())) {
              result.complete(
                  new Health.Unreachable(
                      Status.UNAVAILABLE.withDescription(
                          "another cluster has become the primary")));
              return;
            }
            distance = distance.measured(headers.get(), System.nanoTime() - startNanos);
            served();
            checkedHeaders = headers.get();
            checkedNanos = System.nanoTime();
            result.complete(new Health.Serving());
          }

          @Override
          public void onError(Throwable failure) {
            var found = health(failure, trace, connected);
            if (needsKeyspaces
                && (found instanceof Health.Serving || found instanceof Health.Leaderless)
                && ErrorNames.sentWith(failure) == null) {
              result.complete(WITHOUT_KEYSPACES);
              return;
            }
            var health =
                queued && found instanceof Health.Silent
                    ? new Health.Silent(slots.refusal())
                    : found;
            if (health instanceof Health.Unreachable
                && refusals < MAX_REFUSED_CHECKS
                && TransportRefusals.isRefused(Status.fromThrowable(failure))) {
              // A proxy that reloads refuses the last requests of a connection, and accepts a new
              // one.
              start(result, refusals + 1);
            } else {
              result.complete(health);
            }
          }
        });
  }

  private Health health(Throwable failure, CallTrace trace, boolean connected) {
    if (trace.answered() && CallFailure.of(failure).noLeader()) {
      return new Health.Leaderless(NO_LEADER);
    }
    var status = Status.fromThrowable(failure);
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> {
        var silence =
            Status.UNAVAILABLE.withDescription(
                "no response within " + dialTimeout.toMillis() + " ms");
        if (connected || trace.sent()) {
          yield new Health.Silent(silence);
        }
        if (channel.getState(false) == ConnectivityState.CONNECTING) {
          // The host may have failed after it accepted the connection: open a new one next time.
          channel.enterIdle();
        }
        yield new Health.Unreachable(silence);
      }
      case UNAVAILABLE, CANCELLED, UNKNOWN, INTERNAL ->
          trace.answered() ? new Health.Serving() : new Health.Unreachable(status);
      // A server without the health service, or a proxy that does not forward it.
      default -> new Health.Serving();
    };
  }

  void close() {
    channel.shutdownNow();
    var second = renewals.get();
    if (second != null) {
      second.close();
    }
  }

  void awaitEnd(long seconds) throws InterruptedException {
    channel.awaitTermination(seconds, TimeUnit.SECONDS);
    var second = renewals.get();
    if (second != null) {
      second.awaitEnd(seconds);
    }
  }
}
