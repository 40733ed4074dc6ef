package io.concordkv.client;

import io.concordkv.client.internal.failure.HedgeBudget;
import io.concordkv.client.internal.site.NearestSite;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.internal.thread.ClientTimer;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The connections of a client, and the routing of its calls.
///
/// All calls start at the same preferred member. When it fails, they move to the next one together,
/// so a dead member costs one search instead of one per call.
final class CallRouter implements MemberOrder, AutoCloseable {
  /// Interval of the checks for slow calls.
  private static final long HURRY_MILLIS = 250;

  /// Time limit for closing a connection.
  private static final long END_SECONDS = 5;

  /// The services whose requests have no texts, apart from the names of keyspaces.
  private static final Set<String> DATA_SERVICES =
      Set.of("etcdserverpb.KV", "etcdserverpb.Lease", "concordkv.v1.Store");

  private final ClientOptions options;
  final EventLoopGroup network;
  private final ClusterEndpoints members;
  private final LoginToken login;
  private final KeyspaceLogins logins;
  private final ShardDiscovery shards;
  private final NearestSite<MemberConnection> site;
  private final Set<CallAttempt<?, ?>> waitingCalls;
  private final AtomicBoolean hurrying;
  private final AtomicBoolean closed;
  private final HedgeBudget hedges;
  private final RenewalStream renewals;
  private final WatchSessions watches;
  private final WriteKeys keys;

  /// The deadline of all calls of a transaction, or null if there is none.
  private final @Nullable Deadline end;

  /// The request of a write that this view sends, or null if its calls have no idempotency key.
  private final KeyedWrite.@Nullable Request keyed;

  CallRouter(ClientOptions options, Consumer<NettyChannelBuilder> channels) {
    this.options = options;
    this.shards = new ShardDiscovery(this);
    this.network = networkThread();
    var connections = new MemberChannels(options, network, shards, channels);
    this.members = new ClusterEndpoints(options.endpoints(), connections::connect);
    this.login =
        new LoginToken(
            options.credentials(), request -> authenticate(MemberConnection.NO_HEADERS, request));
    this.logins =
        new KeyspaceLogins(
            options.keyspaceCredentials(),
            (keyspace, request) -> authenticate(KeyspaceClient.header(keyspace), request));
    this.site =
        new NearestSite<>(
            options.datacenter(),
            member -> member.check().thenApply(MemberConnection.Health.Serving.class::isInstance),
            MemberConnection::distance,
            this::prefer);
    this.waitingCalls = ConcurrentHashMap.newKeySet();
    this.hurrying = new AtomicBoolean();
    this.closed = new AtomicBoolean();
    this.hedges = new HedgeBudget();
    this.renewals = new RenewalStream(this);
    this.watches = new WatchSessions(this);
    this.keys = new WriteKeys();
    this.end = null;
    this.keyed = null;
  }

  private CallRouter(
      CallRouter other,
      ClientOptions options,
      @Nullable Deadline end,
      KeyedWrite.@Nullable Request keyed) {
    this.end = end;
    this.keyed = keyed;
    this.keys = other.keys;
    this.options = options;
    this.network = other.network;
    this.members = other.members;
    this.login = other.login;
    this.logins = other.logins;
    this.shards = other.shards;
    this.site = other.site;
    this.waitingCalls = other.waitingCalls;
    this.hurrying = other.hurrying;
    this.closed = other.closed;
    this.hedges = other.hedges;
    this.renewals = other.renewals;
    this.watches = other.watches;
  }

  private static EventLoopGroup networkThread() {
    return new MultiThreadIoEventLoopGroup(
        1, new DefaultThreadFactory("concord-client", true), NioIoHandler.newFactory());
  }

  /// Returns the same connections with another time limit for each call.
  CallRouter withCallTimeout(Duration timeout) {
    return new CallRouter(this, options.withCallTimeout(timeout), end, keyed);
  }

  /// Returns the same connections with a deadline for all calls and pauses. Null removes the
  /// deadline.
  CallRouter withDeadline(@Nullable Deadline deadline) {
    return new CallRouter(this, options, deadline, keyed);
  }

  /// Returns the same connections for one request of a write.
  CallRouter sending(KeyedWrite.Request request) {
    return new CallRouter(this, options, end, request);
  }

  KeyedWrite.@Nullable Request keyed() {
    return keyed;
  }

  WriteKeys keys() {
    return keys;
  }

  /// The time until the deadline of all calls, at least 0.
  long leftMillis() {
    return end == null ? Long.MAX_VALUE : Math.max(0, end.timeRemaining(TimeUnit.MILLISECONDS));
  }

  /// Waits between two attempts of a call, at most until the deadline.
  void pause(long millis) {
    ClientThreads.pause(Math.min(millis, leftMillis()));
  }

  /// Limits the wait for a login or for routes, which other calls share, by the deadline.
  <T> CompletableFuture<T> untilDeadline(CompletableFuture<T> shared) {
    if (end == null || shared.isDone()) {
      return shared;
    }
    var limited = relay(shared, new CompletableFuture<>());
    var reason = "the request was not sent before its deadline";
    var timer =
        ClientTimer.CALLS.after(
            leftMillis(),
            TimeUnit.MILLISECONDS,
            () -> limited.completeExceptionally(rejected(Status.DEADLINE_EXCEEDED, reason)));
    var _ = limited.whenComplete((any, failure) -> timer.cancel(false));
    return limited;
  }

  /// Lets the endpoints follow the members until the client is closed, if the options ask for it.
  void followMembers() {
    if (options.memberRefresh().isZero() || closed()) {
      return;
    }
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    var _ =
        read(ClusterGrpc.getMemberListMethod(), request)
            .thenAccept(answer -> follow(answer.getMembersList()))
            .whenComplete((done, keepsTheEndpoints) ->
                later(options.memberRefresh().toMillis(), this::followMembers));
  }

  private void follow(List<Member> listed) {
    var before = Set.copyOf(members.order());
    for (var dropped : members.follow(listed)) {
      // Its open calls end first.
      later(options.callTimeout().toMillis(), dropped::close);
    }
    if (closed()) {
      members.order().forEach(MemberConnection::close);
    } else if (!before.equals(Set.copyOf(members.order()))) {
      shards.forgetRoutes();
    }
  }

  ClientOptions options() {
    return options;
  }

  /// The endpoint at which the next call starts.
  Endpoint preferred() {
    return members.order().get(0).endpoint();
  }

  HedgeBudget hedges() {
    return hedges;
  }

  RenewalStream renewals() {
    return renewals;
  }

  WatchSessions watches() {
    return watches;
  }

  /// The ways to the shards of the keyspace.
  ShardDiscovery shards() {
    return shards;
  }

  @Override
  public List<MemberConnection> members() {
    return site.order(members.order());
  }

  /// Whether `member` is known to be in the datacenter of this client.
  boolean isNear(MemberConnection member) {
    return site.isNear(member);
  }

  @Override
  public void prefer(MemberConnection member) {
    members.prefer(member);
  }

  @Override
  public void moveOnFrom(MemberConnection member) {
    members.moveOnFrom(member);
  }

  /// Runs `task` on a new thread after `millis`.
  void later(long millis, Runnable task) {
    var _ = ClientTimer.CALLS.after(millis, TimeUnit.MILLISECONDS, task);
  }

  /// Lets `call` search for a second member periodically until `done` completes.
  void hurryUntilDone(CallAttempt<?, ?> call, CompletableFuture<?> done) {
    waitingCalls.add(call);
    var _ = done.whenComplete((answer, failure) -> waitingCalls.remove(call));
    if (hurrying.compareAndSet(false, true)) {
      later(HURRY_MILLIS, this::hurry);
    }
  }

  private void hurry() {
    waitingCalls.forEach(CallAttempt::hurry);
    hurrying.set(false);
    if (!waitingCalls.isEmpty() && hurrying.compareAndSet(false, true)) {
      later(HURRY_MILLIS, this::hurry);
    }
  }

  <Q, A> CompletableFuture<A> call(
      MethodDescriptor<Q, A> method, Q request, CallKind kind, MemberOrder candidates) {
    return call(method, request, kind, candidates, MemberConnection.NO_HEADERS);
  }

  /// Sends a call with the token of the user.
  ///
  /// @param headers further headers
  <Q, A> CompletableFuture<A> call(
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      MemberOrder candidates,
      Metadata headers) {
    if (!DATA_SERVICES.contains(String.valueOf(method.getServiceName()))) {
      Utf8Text.check(Objects.requireNonNull(request));
    }
    var deadline = deadline();
    return login.needed()
        ? limitPassword(
            deadline,
            login.with(
                this::untilDeadline,
                token ->
                    new CallAttempt<>(
                            this, method, request, kind, candidates, token, headers, deadline)
                        .start()))
        : new CallAttempt<>(this, method, request, kind, candidates, "", headers, deadline).start();
  }

  /// Fails a call that still waits for the password at its deadline. It was not sent.
  private <A> CompletableFuture<A> limitPassword(Deadline deadline, CompletableFuture<A> call) {
    var password = login.pendingPassword();
    if (password != null) {
      later(
          deadline.timeRemaining(TimeUnit.MILLISECONDS) + 1,
          () -> {
            if (!password.isDone()) {
              var reason = "the supplier of the password has not returned";
              call.completeExceptionally(overdue("Authenticate", options.callTimeout(), reason));
            }
          });
    }
    return call;
  }

  private Deadline deadline() {
    return deadline(options.callTimeout());
  }

  /// Returns the time after `limit`, or the deadline of all calls if that is earlier.
  Deadline deadline(Duration limit) {
    var own = Deadline.after(limit.toNanos(), TimeUnit.NANOSECONDS);
    return end == null ? own : own.minimum(end);
  }

  CompletableFuture<AuthenticateResponse> authenticate(
      Metadata headers, AuthenticateRequest request) {
    var method = AuthGrpc.getAuthenticateMethod();
    return new CallAttempt<>(this, method, request, CallKind.READ, this, "", headers, deadline())
        .start();
  }

  /// The token that identifies the user of this client.
  LoginToken login() {
    return login;
  }

  /// Sends a read. Several members may get it, until one responds or the timeout passes.
  <Q, A> CompletableFuture<A> read(MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, CallKind.READ, this);
  }

  /// Sends a read of data that a member can return without a leader. Several members may get it.
  <Q, A> CompletableFuture<A> localRead(MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, CallKind.LOCAL_READ, this);
  }

  /// Sends a call that needs no leader, and waits for its response.
  <Q, A> A leaderless(MethodDescriptor<Q, A> method, Q request, boolean repeatable) {
    return await(
        call(method, request, repeatable ? CallKind.LOCAL_READ : CallKind.LOCAL_WRITE, this));
  }

  /// Sends a read or a write, and waits for its response.
  <Q, A> A blocking(MethodDescriptor<Q, A> method, Q request, boolean repeatable) {
    return repeatable ? awaitRead(method, request) : awaitWrite(method, request);
  }

  <Q, A> A awaitRead(MethodDescriptor<Q, A> method, Q request) {
    return await(read(method, request));
  }

  <Q, A> A awaitWrite(MethodDescriptor<Q, A> method, Q request) {
    return await(write(method, request));
  }

  /// Sends a write, which is executed at most once.
  <Q, A> CompletableFuture<A> write(MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, CallKind.WRITE, this);
  }

  /// Sends a read for several keyspaces, with the tokens for all of them. Several members may get
  /// it.
  <Q, A> CompletableFuture<A> readKeyspaces(
      MethodDescriptor<Q, A> method, Q request, MemberOrder order) {
    return logins.with(
        this::untilDeadline, headers -> call(method, request, CallKind.READ, order, headers));
  }

  /// Sends a write for several keyspaces, with the tokens for all of them. It is executed at most
  /// once.
  <Q, A> CompletableFuture<A> writeKeyspaces(
      MethodDescriptor<Q, A> method, Q request, MemberOrder order) {
    return logins.with(
        this::untilDeadline, headers -> call(method, request, CallKind.WRITE, order, headers));
  }

  /// Sends a read to another keyspace, as the user of that keyspace.
  <Q, A> CompletableFuture<A> readIn(String keyspace, MethodDescriptor<Q, A> method, Q request) {
    var header = KeyspaceClient.header(keyspace);
    return logins
        .of(keyspace)
        .orElse(login)
        .with(
            this::untilDeadline,
            token ->
                new CallAttempt<>(
                        this, method, request, CallKind.READ, this, token, header, deadline())
                    .start());
  }

  /// Sends a read to one member only.
  <Q, A> CompletableFuture<A> readAt(Endpoint endpoint, MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, CallKind.LOCAL_READ, MemberOrder.only(member(endpoint)));
  }

  /// Sends a write to one member only, which executes it at most once.
  <Q, A> CompletableFuture<A> writeAt(Endpoint endpoint, MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, CallKind.LOCAL_WRITE, MemberOrder.only(member(endpoint)));
  }

  MemberConnection member(Endpoint endpoint) {
    return members.of(endpoint);
  }

  boolean closed() {
    return closed.get();
  }

  /// Returns the exception for calls of a closed client.
  ClientException closedClient() {
    return rejected(Status.CANCELLED, "the client is closed");
  }

  /// Returns the exception for a transaction that always met a conflict.
  ClientException aborted(String reason) {
    return rejected(Status.ABORTED, reason);
  }

  /// Returns a rejection that the client has detected itself.
  ClientException.Rejected rejected(Status code, String reason) {
    return ClientException.Rejected.of(code.withDescription(reason), preferred());
  }

  /// Returns a timeout that the client has detected itself.
  ClientException overdue(String call, Duration limit, String reason) {
    var cause = Status.DEADLINE_EXCEEDED.withDescription(reason).asRuntimeException();
    return new ClientException.Overdue(call, preferred(), limit, reason, cause);
  }

  /// Removes the wrapper that a dependent future puts around a failure.
  static @Nullable Throwable cause(@Nullable Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /// Completes `target` as `source` completes, with the failure's own type.
  static <A> CompletableFuture<A> relay(CompletableFuture<A> source, CompletableFuture<A> target) {
    var _ =
        source.handle((answer, why) ->
            why == null ? target.complete(answer) : target.completeExceptionally(cause(why)));
    return target;
  }

  /// Waits for a response, and throws the failure of the call. An interrupt ends the wait; then it
  /// is unknown whether the call is executed.
  static <A> A await(CompletableFuture<A> future) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      throw ClientThreads.interrupted("a response");
    }
  }

  @Override
  public void close() {
    closed.set(true);
    renewals.close();
    watches.checkAll();
    members.order().forEach(MemberConnection::close);
    ClientThreads.execute(this::endNetwork);
  }

  /// Ends the network thread after all connections have ended.
  private void endNetwork() {
    try {
      for (var member : members.order()) {
        member.awaitEnd(END_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    var _ = network.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS);
  }
}
