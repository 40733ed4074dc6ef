package io.concordkv.client;

import io.concordkv.client.index.IndexClient;
import io.concordkv.client.inspection.BackupClient;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.client.internal.InternalCalls;
import io.concordkv.client.internal.JournalClient;
import io.concordkv.client.internal.ShadowClient;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.client.internal.transaction.StoreTransactions;
import io.concordkv.client.series.SeriesClient;
import io.concordkv.client.site.StandbyClient;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionOptions;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.client.validation.ValidatorClient;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.JournalsGrpc;
import io.concordkv.proto.v1.ListIndexesRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A client of one cluster. It is thread-safe and keeps one connection per endpoint, opened on
/// first use.
public final class ConcordClient implements AutoCloseable {
  private final CallRouter calls;
  private final KvClient kv;
  private final LeaseClient lease;
  private final WatchClient watch;
  private final ClusterClient cluster;
  private final MaintenanceClient maintenance;
  private final AuthClient auth;
  private final KeyspaceClient keyspaces;
  private final TransactionRequests requests;
  private final StoreTransactions transactions;
  private final PlacementClient placement;
  private final InspectionClient inspection;

  private ConcordClient(ClientOptions options, Consumer<NettyChannelBuilder> channels) {
    this.calls = new CallRouter(options, channels);
    this.kv = new KvClient(calls);
    this.lease = new LeaseClient(calls);
    this.watch = new WatchClient(calls);
    this.cluster = new ClusterClient(calls);
    this.maintenance = new MaintenanceClient(calls);
    this.auth = new AuthClient(calls);
    this.keyspaces = new KeyspaceClient(calls);
    this.requests = TransactionRequests.of(calls);
    this.transactions = new StoreTransactions(calls.options().callTimeout(), calls::aborted);
    this.placement = new PlacementClient(calls);
    this.inspection = new InspectionClient(calls::leaderless);
    calls.followMembers();
  }

  /// Creates a client. It connects on the first call, or at once if its endpoints follow the
  /// members.
  ///
  /// @throws io.concordkv.tls.TlsException if a certificate or key is unusable
  public static ConcordClient open(ClientOptions options) {
    return open(options, unchanged -> {});
  }

  /// Creates a client whose gRPC channels a framework can customize.
  ///
  /// @param channels changes the connection to each endpoint: it may add interceptors, or replace
  ///   the TLS context
  public static ConcordClient open(ClientOptions options, Consumer<NettyChannelBuilder> channels) {
    return new ConcordClient(options, channels);
  }

  /// Creates a client that limits the size of responses. A message above `maxBytes` ends its call
  /// or watch with `RESOURCE_EXHAUSTED`, before it takes memory.
  public static ConcordClient openWithResponseLimit(ClientOptions options, int maxBytes) {
    return open(options, channel -> channel.intercept(new ResponseLimit(maxBytes)));
  }

  private record ResponseLimit(int maxBytes) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions call, Channel next) {
      return next.newCall(method, call.withMaxInboundMessageSize(maxBytes));
    }
  }

  /// Creates a client with the defaults of [ClientOptions#of]. It connects on the first call, so
  /// this succeeds even if the cluster is down.
  ///
  /// @throws IllegalArgumentException if there is no endpoint, or one is malformed
  public static ConcordClient open(String... endpoints) {
    return open(ClientOptions.of(endpoints));
  }

  /// Reads and writes the keys of this client's keyspace.
  public KvClient kv() {
    return kv;
  }

  /// Grants, renews and revokes leases in this client's keyspace.
  public LeaseClient lease() {
    return lease;
  }

  /// Opens watches and local copies in this client's keyspace.
  public WatchClient watch() {
    return watch;
  }

  /// Lists, adds, replaces and removes members.
  public ClusterClient cluster() {
    return cluster;
  }

  /// The rules for the values of this client's keyspace.
  public ValidatorClient validators() {
    return new ValidatorClient(calls::blocking);
  }

  /// Provides status, alarms, snapshots and defragmentation of individual members.
  public MaintenanceClient maintenance() {
    return maintenance;
  }

  /// Manages the users, roles and permissions of this client's keyspace.
  public AuthClient auth() {
    return auth;
  }

  /// Creates and drops keyspaces. Use it with a client of the default keyspace.
  public KeyspaceClient keyspaces() {
    return keyspaces;
  }

  /// The time series of this client's keyspace.
  public SeriesClient series() {
    return new SeriesClient(calls::blocking);
  }

  /// An index of this client's keyspace, for text search, geo queries and analytics.
  public IndexClient index(String name) {
    return new IndexClient(this::callIndexes, name);
  }

  /// The indexes of this client's keyspace.
  public List<IndexDeclaration> indexes() {
    return callIndexes(
            IndexesGrpc.getListMethod(), ListIndexesRequest.getDefaultInstance(), true, false)
        .getIndexesList();
  }

  private <Q, A> A callIndexes(
      MethodDescriptor<Q, A> method, Q request, boolean repeatable, boolean local) {
    return local
        ? calls.leaderless(method, request, repeatable)
        : calls.blocking(method, request, repeatable);
  }

  /// Commands for a primary cluster and its standby. Use it with a client of the default keyspace.
  public StandbyClient standby() {
    return new StandbyClient(calls::leaderless);
  }

  /// Lists and moves the replicas of keyspaces. Use it with a client of the default keyspace.
  public PlacementClient placement() {
    return placement;
  }

  /// Internal: the calls of the command line and the members. They can change in any release.
  @SuppressWarnings("exports")
  public InternalCalls internal() {
    JournalClient journals =
        (request, writes, timeout) ->
            writes
                ? calls.withCallTimeout(timeout).write(JournalsGrpc.getWriteMethod(), request)
                : calls.withCallTimeout(timeout).read(JournalsGrpc.getReadMethod(), request);
    return new InternalCalls(new StoreClient(calls), journals, new ShadowClient(calls::blocking));
  }

  /// Shows the state of the running cluster, also without a quorum.
  public InspectionClient inspection() {
    return inspection;
  }

  /// The schedules of backups.
  public BackupClient backups() {
    return new BackupClient(calls::blocking);
  }

  /// Runs `block` in a serializable transaction, and commits its writes atomically. Its keys may be
  /// in any shards and keyspaces. If another client has changed a key that the block has read, the
  /// block is retried, for at most 100 attempts, so it must have no side effects. An exception from
  /// the block ends the transaction without a write. After a conflict, the transactions of this
  /// client take turns at the contended keys.
  ///
  /// @throws ClientException.Rejected with the code `ABORTED` if every attempt had a conflict
  /// @throws ClientException.OutcomeUnknown if the commit may have been applied. It takes effect at
  ///   most once, and is first resent for up to 2 minutes. In one shard of a sharded keyspace, it
  ///   is resent until the call timeout
  public <T extends @Nullable Object> T transact(Function<Transaction, T> block) {
    return transact(TransactionOptions.DEFAULT, block);
  }

  /// Runs `block` in a [serializable transaction][#transact(Function)] with any combination of a
  /// priority, a deadline and an idempotency key. [TransactionOptions] describes their errors.
  public <T extends @Nullable Object> T transact(
      TransactionOptions options, Function<Transaction, T> block) {
    var unkeyed = options.timeout().map(requests::within).orElse(requests);
    var keyed = options.idempotencyKey().map(KeyedBlock::new).orElse(null);
    if (keyed == null) {
      return run(unkeyed, options.priority(), block);
    }
    var route = unkeyed.of(keyed);
    return keyed.run(route, () -> run(route, options.priority(), block));
  }

  /// Short for a transaction whose only option is [a priority][TransactionOptions#withPriority].
  public <T extends @Nullable Object> T transact(
      TransactionPriority priority, Function<Transaction, T> block) {
    return transact(TransactionOptions.DEFAULT.withPriority(priority), block);
  }

  /// Short for a transaction whose only option is [a deadline][TransactionOptions#withTimeout].
  public <T extends @Nullable Object> T transact(Duration timeout, Function<Transaction, T> block) {
    return transact(TransactionOptions.DEFAULT.withTimeout(timeout), block);
  }

  /// Short for a transaction whose only option is [a key][TransactionOptions#withIdempotencyKey].
  public <T extends @Nullable Object> T transact(
      String idempotencyKey, Function<Transaction, T> block) {
    return transact(TransactionOptions.DEFAULT.withIdempotencyKey(idempotencyKey), block);
  }

  private <T extends @Nullable Object> T run(
      TransactionRequests route, TransactionPriority priority, Function<Transaction, T> block) {
    try {
      return transactions.run(route, priority, block);
    } catch (AtomicAdds.Failure failure) {
      // An add that the client has computed fails like one that the server has rejected.
      throw ClientException.Rejected.of(failure, calls.preferred());
    }
  }

  /// Cancels all calls and closes all connections.
  @Override
  public void close() {
    calls.close();
  }
}
