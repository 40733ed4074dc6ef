package io.concordkv.client;

import io.concordkv.client.index.IndexClient;
import io.concordkv.client.inspection.BackupClient;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.client.inspection.JournalClient;
import io.concordkv.client.inspection.ShadowClient;
import io.concordkv.client.kv.AtomicAdds;
import io.concordkv.client.kv.IsolationLevel;
import io.concordkv.client.kv.OptimisticTransaction;
import io.concordkv.client.series.SeriesClient;
import io.concordkv.client.site.StandbyClient;
import io.concordkv.client.transaction.ClientTransaction;
import io.concordkv.client.transaction.StoreTransactions;
import io.concordkv.client.transaction.TransactionIsolation;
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
import java.util.function.Supplier;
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
  private final StoreClient store;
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
    this.store = new StoreClient(calls);
    this.requests = new TransactionRequests(calls);
    this.transactions =
        new StoreTransactions(
            requests, requests::commitWithoutLocks, calls.options().callTimeout());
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

  /// As [#open(ClientOptions)], for frameworks.
  ///
  /// @param channels changes the connection to each endpoint: it may add interceptors, or replace
  ///   the TLS context
  public static ConcordClient open(ClientOptions options, Consumer<NettyChannelBuilder> channels) {
    return new ConcordClient(options, channels);
  }

  /// As [#open(ClientOptions)]. A message above `maxBytes` ends its call or watch with
  /// `RESOURCE_EXHAUSTED`, before it takes memory.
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

  /// Reads and atomic commits over several keyspaces.
  public StoreClient store() {
    return store;
  }

  /// Commands for a primary cluster and its standby. Use it with a client of the default keyspace.
  public StandbyClient standby() {
    return new StandbyClient(calls::leaderless);
  }

  /// Lists and moves the replicas of keyspaces. Use it with a client of the default keyspace.
  public PlacementClient placement() {
    return placement;
  }

  /// The raw calls of backups and standby clusters.
  public JournalClient journals() {
    return (request, writes, timeout) ->
        writes
            ? calls.withCallTimeout(timeout).write(JournalsGrpc.getWriteMethod(), request)
            : calls.withCallTimeout(timeout).read(JournalsGrpc.getReadMethod(), request);
  }

  /// Shows the state of the running cluster, also without a quorum.
  public InspectionClient inspection() {
    return inspection;
  }

  /// The state of this client's keyspace as the shadow of an etcd.
  public ShadowClient shadow() {
    return new ShadowClient(calls::blocking);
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
  public <T extends @Nullable Object> T transact(Function<OptimisticTransaction, T> block) {
    return transact(IsolationLevel.SERIALIZABLE_SNAPSHOT, block);
  }

  /// As [#transact(Function)], at another isolation level.
  public <T extends @Nullable Object> T transact(
      IsolationLevel level, Function<OptimisticTransaction, T> block) {
    return transact(requests, level, TransactionPriority.NORMAL, block);
  }

  /// As [#transact(Function)], with a priority for locks and under overload. Another priority than
  /// `NORMAL` needs ConcordKV.
  public <T extends @Nullable Object> T transact(
      TransactionPriority priority, Function<OptimisticTransaction, T> block) {
    return transact(requests, IsolationLevel.SERIALIZABLE_SNAPSHOT, priority, block);
  }

  /// As [#transact(Function)], with a deadline for the whole transaction: its waits for turns and
  /// locks, its reads, all its attempts and its commit. After the deadline, no read or commit is
  /// sent and no attempt starts. A running block is not interrupted.
  ///
  /// @param timeout the time until the deadline. Each request still has the call timeout
  /// @throws IllegalArgumentException if `timeout` is not positive
  /// @throws ClientException.Overdue if the deadline has passed, and nothing was written
  /// @throws ClientException.OutcomeUnknown if the commit is unresolved at the deadline
  public <T extends @Nullable Object> T transact(
      Duration timeout, Function<OptimisticTransaction, T> block) {
    return transact(TransactionPriority.NORMAL, timeout, block);
  }

  /// As [#transact(Duration, Function)], with a [priority][#transact(TransactionPriority,
  /// Function)].
  public <T extends @Nullable Object> T transact(
      TransactionPriority priority, Duration timeout, Function<OptimisticTransaction, T> block) {
    return transact(
        requests.within(timeout), IsolationLevel.SERIALIZABLE_SNAPSHOT, priority, block);
  }

  /// As [#transact(Function)], but commits at most once for an idempotency key, also if another
  /// process repeats the call. The cluster keeps the key for 24 hours after the commit. A
  /// transaction that writes nothing does not use up its key. It needs ConcordKV 1.2.
  ///
  /// @param idempotencyKey names the transaction, such as the ID of an order. It belongs to the
  ///   keyspace and the user of this client
  /// @throws IllegalArgumentException unless the key has 1 to 255 bytes in UTF-8, or if it starts
  ///   with `concord.`
  /// @throws ClientException.Rejected with `ALREADY_COMMITTED` if a transaction with this key has
  ///   committed, whatever the block returns or throws this time. It has the
  ///   [result][OptimisticTransaction#setResult(String)] of that commit
  /// @throws ClientException.OutcomeUnknown if the commit is unresolved, or if the block has
  ///   written nothing and the key cannot be looked up. Repeat the call with the same key
  public <T extends @Nullable Object> T transact(
      String idempotencyKey, Function<OptimisticTransaction, T> block) {
    return transact(new KeyedBlock(idempotencyKey), requests, TransactionPriority.NORMAL, block);
  }

  /// As [#transact(String, Function)], with a [priority and a
  /// deadline][#transact(TransactionPriority, Duration, Function)]. No key is looked up after the
  /// deadline, so the call then throws [ClientException.OutcomeUnknown].
  public <T extends @Nullable Object> T transact(
      String idempotencyKey,
      TransactionPriority priority,
      Duration timeout,
      Function<OptimisticTransaction, T> block) {
    return transact(new KeyedBlock(idempotencyKey), requests.within(timeout), priority, block);
  }

  private <T extends @Nullable Object> T transact(
      KeyedBlock keyed,
      TransactionRequests unkeyed,
      TransactionPriority priority,
      Function<OptimisticTransaction, T> block) {
    var route = unkeyed.of(keyed);
    return keyed.run(
        route, () -> transact(route, IsolationLevel.SERIALIZABLE_SNAPSHOT, priority, block));
  }

  private <T extends @Nullable Object> T transact(
      TransactionRequests route,
      IsolationLevel level,
      TransactionPriority priority,
      Function<OptimisticTransaction, T> block) {
    var view = transactions.with(route, route::commitWithoutLocks);
    return rejectingFailedAdds(() -> view.run(route, level, priority, block, calls::aborted));
  }

  /// An older form of [#transact(Function)], whose reads and writes each name their keyspace.
  /// Several keyspaces each need the setting `transactions`. If another client has changed a key
  /// that the block has read, the block is retried, for at most 100 attempts, so it must have no
  /// side effects. [TransactionIsolation#READ_COMMITTED] omits this check. An exception from the
  /// block ends the transaction without a write.
  ///
  /// If the commit gets no response, the client resends it for up to 2 minutes. It takes effect at
  /// most once.
  ///
  /// @throws ClientException.Rejected with the code `ABORTED` if every attempt had a conflict
  /// @throws ClientException.OutcomeUnknown if the outcome is still unknown after that time, or the
  ///   client was closed or a keyspace dropped in the meantime
  public <T extends @Nullable Object> T transact(
      TransactionIsolation isolation, Function<ClientTransaction, T> block) {
    return transact(isolation, TransactionPriority.NORMAL, block);
  }

  /// As [#transact(TransactionIsolation, Function)], with a priority.
  public <T extends @Nullable Object> T transact(
      TransactionIsolation isolation,
      TransactionPriority priority,
      Function<ClientTransaction, T> block) {
    return rejectingFailedAdds(() -> transactions.run(isolation, priority, block, calls::aborted));
  }

  /// Gives an add that the client has computed the exception of one that the server has rejected.
  private <T extends @Nullable Object> T rejectingFailedAdds(Supplier<T> transaction) {
    try {
      return transaction.get();
    } catch (AtomicAdds.Failure failure) {
      throw ClientException.Rejected.of(failure, calls.preferred());
    }
  }

  /// Cancels all calls and closes all connections.
  @Override
  public void close() {
    calls.close();
  }
}
