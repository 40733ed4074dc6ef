package io.concordkv.client.inspection;

import io.concordkv.proto.v1.CancelWatchRequest;
import io.concordkv.proto.v1.CheckAccessRequest;
import io.concordkv.proto.v1.CheckAccessResponse;
import io.concordkv.proto.v1.CloseConnectionRequest;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DescribeSessionRequest;
import io.concordkv.proto.v1.DescribeSessionResponse;
import io.concordkv.proto.v1.DescribeUpgradeRequest;
import io.concordkv.proto.v1.DescribeUpgradeResponse;
import io.concordkv.proto.v1.DiagnoseRequest;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.EventsResponse;
import io.concordkv.proto.v1.FinalizeUpgradeRequest;
import io.concordkv.proto.v1.FinalizeUpgradeResponse;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyHistoryResponse;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListConnectionsResponse;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;
import io.concordkv.proto.v1.ListLeasesRequest;
import io.concordkv.proto.v1.ListLeasesResponse;
import io.concordkv.proto.v1.ListOpenTransactionsRequest;
import io.concordkv.proto.v1.ListOpenTransactionsResponse;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.ListWatchersResponse;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.MetricsResponse;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;
import io.concordkv.proto.v1.SlowRequestsRequest;
import io.concordkv.proto.v1.SlowRequestsResponse;
import io.concordkv.proto.v1.TransferLeaderRequest;
import io.grpc.MethodDescriptor;

/// Inspects a running cluster. One member queries all others, so most calls need no quorum,
/// although a password login does. Each response names the members that did not respond.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class InspectionClient {
  private final LeaderlessCalls calls;

  /// Internal: sends calls to any member, even one without a leader.
  public interface LeaderlessCalls {
    /// Waits for the response.
    ///
    /// @param repeatable whether several members may execute the call
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable);
  }

  /// Internal: applications call `ConcordClient.inspection`.
  public InspectionClient(LeaderlessCalls calls) {
    this.calls = calls;
  }

  /// The user and the keyspace of this client, and the member that responds.
  public DescribeSessionResponse session() {
    return read(
        InspectionGrpc.getDescribeSessionMethod(), DescribeSessionRequest.getDefaultInstance());
  }

  /// A page of the folders and keys below a prefix. It needs the permission to read all of them,
  /// and a quorum unless it is serializable.
  public ListKeysResponse listKeys(ListKeysRequest request) {
    return read(InspectionGrpc.getListKeysMethod(), request);
  }

  /// A page of the versions of a key, under the rules of [#listKeys].
  public KeyHistoryResponse keyHistory(KeyHistoryRequest request) {
    return read(InspectionGrpc.getKeyHistoryMethod(), request);
  }

  /// A page of the sizes of the folders below a prefix. It needs the permission to read all their
  /// keys, and a quorum.
  public ScanUsageResponse scanUsage(ScanUsageRequest request) {
    return read(InspectionGrpc.getScanUsageMethod(), request);
  }

  /// The transactions that hold locks in any shard. It needs the root of the default keyspace.
  public ListOpenTransactionsResponse transactions() {
    return read(
        InspectionGrpc.getListOpenTransactionsMethod(),
        ListOpenTransactionsRequest.getDefaultInstance());
  }

  /// A page of the leases. It needs a quorum, and the root of the keyspace.
  public ListLeasesResponse listLeases(ListLeasesRequest request) {
    return read(InspectionGrpc.getListLeasesMethod(), request);
  }

  /// Whether a user may read and write keys, and why. It needs a quorum, and the root of the
  /// keyspace.
  public CheckAccessResponse checkAccess(CheckAccessRequest request) {
    return read(InspectionGrpc.getCheckAccessMethod(), request);
  }

  /// A page of the audit logs of all members. It needs the root of the default keyspace.
  public ReadAuditResponse readAudit(ReadAuditRequest request) {
    return read(InspectionGrpc.getReadAuditMethod(), request);
  }

  /// The members, and a page of the shards. It needs the root of the default keyspace.
  public DescribeResponse describe(DescribeRequest request) {
    return read(InspectionGrpc.getDescribeMethod(), request);
  }

  /// The problems of the cluster, with remedies. It needs the root of the default keyspace.
  public DiagnoseResponse diagnose() {
    return read(InspectionGrpc.getDiagnoseMethod(), DiagnoseRequest.getDefaultInstance());
  }

  /// Lets the member `to` lead a shard that `from` leads. It needs the root of the default
  /// keyspace.
  public void transferLeader(long shard, long from, long to) {
    var request = TransferLeaderRequest.newBuilder().setShard(shard).setFrom(from).setTo(to);
    calls.call(InspectionGrpc.getTransferLeaderMethod(), request.build(), false);
  }

  /// The data format of the cluster and of each member. It needs the root of the default keyspace.
  public DescribeUpgradeResponse upgrade() {
    return read(
        InspectionGrpc.getDescribeUpgradeMethod(), DescribeUpgradeRequest.getDefaultInstance());
  }

  /// Finalizes an upgrade, after which no rollback is possible. It needs all members, and the root
  /// of the default keyspace. A repeated call changes nothing.
  public FinalizeUpgradeResponse finalizeUpgrade() {
    return calls.call(
        InspectionGrpc.getFinalizeUpgradeMethod(),
        FinalizeUpgradeRequest.getDefaultInstance(),
        true);
  }

  /// The recent load of the members. It needs the root of the default keyspace.
  public MetricsResponse metrics(MetricsRequest request) {
    return read(InspectionGrpc.getMetricsMethod(), request);
  }

  /// Recent elections and other events. It needs the root of the default keyspace.
  public EventsResponse events(EventsRequest request) {
    return read(InspectionGrpc.getEventsMethod(), request);
  }

  /// The last slow requests to this client's keyspace. It needs the root of that keyspace.
  public SlowRequestsResponse slowRequests(SlowRequestsRequest request) {
    return read(InspectionGrpc.getSlowRequestsMethod(), request);
  }

  /// The hottest keys of this client's keyspace, for its root. The members count only for 10
  /// seconds after this call, so repeat it.
  public HotKeysResponse hotKeys(HotKeysRequest request) {
    return read(InspectionGrpc.getHotKeysMethod(), request);
  }

  /// A page of the watches of this client's keyspace. It needs the root of that keyspace.
  public ListWatchersResponse watchers(ListWatchersRequest request) {
    return read(InspectionGrpc.getListWatchersMethod(), request);
  }

  /// Ends a watch of this client's keyspace. It needs the root of that keyspace.
  ///
  /// @param id from [#watchers]
  public void cancelWatch(String id) {
    var request = CancelWatchRequest.newBuilder().setId(id).build();
    calls.call(InspectionGrpc.getCancelWatchMethod(), request, false);
  }

  /// A page of the connections of all members. It needs the root of the default keyspace.
  public ListConnectionsResponse connections(ListConnectionsRequest request) {
    return read(InspectionGrpc.getListConnectionsMethod(), request);
  }

  /// Closes a connection with all its calls. It needs the root of the default keyspace.
  ///
  /// @param id from [#connections]
  public void closeConnection(String id) {
    var request = CloseConnectionRequest.newBuilder().setId(id).build();
    calls.call(InspectionGrpc.getCloseConnectionMethod(), request, false);
  }

  private <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    return calls.call(method, request, true);
  }
}
