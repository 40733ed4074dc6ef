package io.concordkv.edge.spec;

import static io.concordkv.edge.auth.CallPermission.ANYBODY;
import static io.concordkv.edge.auth.CallPermission.CONTENT;
import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.auth.CallPermission.USER;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.MethodScope.LEASES;
import static io.concordkv.edge.spec.MethodScope.SHARD;
import static io.concordkv.edge.spec.MethodScope.USERS;
import static io.concordkv.edge.spec.MethodTrait.CHARGED;
import static io.concordkv.edge.spec.MethodTrait.RELEASES;
import static io.concordkv.edge.spec.MethodTrait.RENEWS_LEASES;
import static io.concordkv.edge.spec.MethodTrait.REPORTS_KEYS;
import static io.concordkv.edge.spec.MethodTrait.RESERVES_ANSWER;
import static io.concordkv.edge.spec.MethodTrait.WAITS;
import static io.concordkv.edge.spec.ServingMembers.ALL;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.AuthDisableRequest;
import io.concordkv.proto.etcdserverpb.AuthDisableResponse;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthEnableResponse;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleAddResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleDeleteResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGetRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGetResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleListRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleListResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.concordkv.proto.etcdserverpb.AuthStatusRequest;
import io.concordkv.proto.etcdserverpb.AuthStatusResponse;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddResponse;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordResponse;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteResponse;
import io.concordkv.proto.etcdserverpb.AuthUserGetRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGetResponse;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleResponse;
import io.concordkv.proto.etcdserverpb.AuthUserListRequest;
import io.concordkv.proto.etcdserverpb.AuthUserListResponse;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.CompactionResponse;
import io.concordkv.proto.etcdserverpb.DefragmentRequest;
import io.concordkv.proto.etcdserverpb.DefragmentResponse;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.DowngradeRequest;
import io.concordkv.proto.etcdserverpb.DowngradeResponse;
import io.concordkv.proto.etcdserverpb.HashKVRequest;
import io.concordkv.proto.etcdserverpb.HashKVResponse;
import io.concordkv.proto.etcdserverpb.HashRequest;
import io.concordkv.proto.etcdserverpb.HashResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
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
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.MemberAddResponse;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.MemberListResponse;
import io.concordkv.proto.etcdserverpb.MemberPromoteRequest;
import io.concordkv.proto.etcdserverpb.MemberPromoteResponse;
import io.concordkv.proto.etcdserverpb.MemberRemoveRequest;
import io.concordkv.proto.etcdserverpb.MemberRemoveResponse;
import io.concordkv.proto.etcdserverpb.MemberUpdateRequest;
import io.concordkv.proto.etcdserverpb.MemberUpdateResponse;
import io.concordkv.proto.etcdserverpb.MoveLeaderRequest;
import io.concordkv.proto.etcdserverpb.MoveLeaderResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.RangeStreamResponse;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v3electionpb.CampaignRequest;
import io.concordkv.proto.v3electionpb.CampaignResponse;
import io.concordkv.proto.v3electionpb.ElectionGrpc;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.concordkv.proto.v3electionpb.ProclaimRequest;
import io.concordkv.proto.v3electionpb.ProclaimResponse;
import io.concordkv.proto.v3electionpb.ResignRequest;
import io.concordkv.proto.v3electionpb.ResignResponse;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.concordkv.proto.v3lockpb.UnlockRequest;
import io.concordkv.proto.v3lockpb.UnlockResponse;

/// The methods of etcd's services, in the order of the services.
///
/// The permission of each operation on keys is in `OperationRules` of the node. Members check
/// changes of users when they apply them; a user may see itself and its own roles. Locks and
/// elections read and write keys on behalf of the caller.
public final class EtcdMethods {
  public static final MethodSpec<RangeRequest, RangeResponse> RANGE =
      MethodSpec.reads(KVGrpc.getRangeMethod(), CONTENT)
          .servedBy(WITH_DATA, RangeRequest::getSerializable)
          .that(RESERVES_ANSWER, REPORTS_KEYS)
          .at("/v3/kv/range")
          .audits("revision");

  public static final MethodSpec<RangeRequest, RangeStreamResponse> RANGE_STREAM =
      MethodSpec.reads(KVGrpc.getRangeStreamMethod(), CONTENT)
          .that(RESERVES_ANSWER, REPORTS_KEYS)
          .audits("revision");

  public static final MethodSpec<PutRequest, PutResponse> PUT =
      MethodSpec.writes(KVGrpc.getPutMethod(), CONTENT)
          .that(RESERVES_ANSWER, REPORTS_KEYS)
          .at("/v3/kv/put");

  public static final MethodSpec<DeleteRangeRequest, DeleteRangeResponse> DELETE_RANGE =
      MethodSpec.writes(KVGrpc.getDeleteRangeMethod(), CONTENT)
          .that(RESERVES_ANSWER, REPORTS_KEYS)
          .at("/v3/kv/deleterange");

  public static final MethodSpec<TxnRequest, TxnResponse> TXN =
      MethodSpec.writes(KVGrpc.getTxnMethod(), CONTENT)
          .onlyIf(EtcdMethods::writes)
          .that(RESERVES_ANSWER, REPORTS_KEYS)
          .at("/v3/kv/txn")
          .audits("revision", "version");

  public static final MethodSpec<CompactionRequest, CompactionResponse> COMPACT =
      MethodSpec.writes(KVGrpc.getCompactMethod(), ROOT)
          .that(RELEASES, RESERVES_ANSWER, REPORTS_KEYS)
          .at("/v3/kv/compaction")
          .audits("revision");

  public static final MethodSpec<WatchRequest, WatchResponse> WATCH =
      MethodSpec.reads(WatchGrpc.getWatchMethod(), CONTENT)
          .that(WAITS)
          .at("/v3/watch")
          .audits("start_revision", "watch_id");

  public static final MethodSpec<LeaseGrantRequest, LeaseGrantResponse> LEASE_GRANT =
      MethodSpec.writes(LeaseGrpc.getLeaseGrantMethod(), USER)
          .in(LEASES)
          .that(REPORTS_KEYS)
          .at("/v3/lease/grant")
          .audits("ID", "TTL");

  /// The node checks the permission for the keys of the lease, too.
  public static final MethodSpec<LeaseRevokeRequest, LeaseRevokeResponse> LEASE_REVOKE =
      MethodSpec.writes(LeaseGrpc.getLeaseRevokeMethod(), USER)
          .in(LEASES)
          .that(RELEASES, REPORTS_KEYS)
          .at("/v3/lease/revoke", "/v3/kv/lease/revoke")
          .audits("ID");

  public static final MethodSpec<LeaseKeepAliveRequest, LeaseKeepAliveResponse> LEASE_KEEP_ALIVE =
      MethodSpec.reads(LeaseGrpc.getLeaseKeepAliveMethod(), CONTENT)
          .in(LEASES)
          .that(RENEWS_LEASES)
          .at("/v3/lease/keepalive")
          .audits("ID");

  public static final MethodSpec<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>
      LEASE_TIME_TO_LIVE =
          MethodSpec.reads(LeaseGrpc.getLeaseTimeToLiveMethod(), CONTENT)
              .in(LEASES)
              .that(CHARGED, REPORTS_KEYS)
              .at("/v3/lease/timetolive", "/v3/kv/lease/timetolive")
              .audits("ID");

  public static final MethodSpec<LeaseLeasesRequest, LeaseLeasesResponse> LEASE_LEASES =
      MethodSpec.reads(LeaseGrpc.getLeaseLeasesMethod(), CONTENT)
          .in(LEASES)
          .that(CHARGED, REPORTS_KEYS)
          .at("/v3/lease/leases", "/v3/kv/lease/leases");

  public static final MethodSpec<MemberAddRequest, MemberAddResponse> MEMBER_ADD =
      MethodSpec.writes(ClusterGrpc.getMemberAddMethod(), ROOT)
          .in(CLUSTER)
          .at("/v3/cluster/member/add")
          .audits("peerURLs", "isLearner");

  public static final MethodSpec<MemberRemoveRequest, MemberRemoveResponse> MEMBER_REMOVE =
      MethodSpec.writes(ClusterGrpc.getMemberRemoveMethod(), ROOT)
          .in(CLUSTER)
          .at("/v3/cluster/member/remove")
          .audits("ID");

  public static final MethodSpec<MemberUpdateRequest, MemberUpdateResponse> MEMBER_UPDATE =
      MethodSpec.writes(ClusterGrpc.getMemberUpdateMethod(), ROOT)
          .in(CLUSTER)
          .at("/v3/cluster/member/update")
          .audits("ID", "peerURLs");

  public static final MethodSpec<MemberListRequest, MemberListResponse> MEMBER_LIST =
      MethodSpec.reads(ClusterGrpc.getMemberListMethod(), USER)
          .servedBy(ALL, list -> !list.getLinearizable())
          .at("/v3/cluster/member/list");

  public static final MethodSpec<MemberPromoteRequest, MemberPromoteResponse> MEMBER_PROMOTE =
      MethodSpec.writes(ClusterGrpc.getMemberPromoteMethod(), ROOT)
          .in(CLUSTER)
          .at("/v3/cluster/member/promote")
          .audits("ID");

  public static final MethodSpec<AlarmRequest, AlarmResponse> ALARM =
      MethodSpec.writes(MaintenanceGrpc.getAlarmMethod(), ROOT)
          .onlyIf(alarm -> alarm.getAction() != AlarmRequest.AlarmAction.GET)
          .permittedBy(alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET ? USER : ROOT)
          .at("/v3/maintenance/alarm")
          .audits("action", "memberID", "alarm");

  public static final MethodSpec<StatusRequest, StatusResponse> STATUS =
      MethodSpec.reads(MaintenanceGrpc.getStatusMethod(), USER)
          .in(SHARD)
          .servedBy(ALL)
          .at("/v3/maintenance/status");

  public static final MethodSpec<DefragmentRequest, DefragmentResponse> DEFRAGMENT =
      MethodSpec.writes(MaintenanceGrpc.getDefragmentMethod(), ROOT)
          .in(SHARD)
          .at("/v3/maintenance/defragment");

  public static final MethodSpec<HashRequest, HashResponse> HASH =
      MethodSpec.reads(MaintenanceGrpc.getHashMethod(), ROOT).in(SHARD).at("/v3/maintenance/hash");

  public static final MethodSpec<HashKVRequest, HashKVResponse> HASH_KV =
      MethodSpec.reads(MaintenanceGrpc.getHashKVMethod(), ROOT)
          .in(SHARD)
          .at("/v3/maintenance/hashkv")
          .audits("revision");

  public static final MethodSpec<SnapshotRequest, SnapshotResponse> SNAPSHOT =
      MethodSpec.reads(MaintenanceGrpc.getSnapshotMethod(), ROOT)
          .in(SHARD)
          .servedBy(WITH_DATA)
          .at("/v3/maintenance/snapshot");

  public static final MethodSpec<MoveLeaderRequest, MoveLeaderResponse> MOVE_LEADER =
      MethodSpec.writes(MaintenanceGrpc.getMoveLeaderMethod(), ROOT)
          .in(SHARD)
          .at("/v3/maintenance/transfer-leadership")
          .audits("targetID");

  public static final MethodSpec<DowngradeRequest, DowngradeResponse> DOWNGRADE =
      MethodSpec.writes(MaintenanceGrpc.getDowngradeMethod(), ROOT)
          .in(SHARD)
          .at("/v3/maintenance/downgrade")
          .audits("action", "version");

  public static final MethodSpec<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE =
      MethodSpec.reads(AuthGrpc.getAuthenticateMethod(), ANYBODY)
          .at("/v3/auth/authenticate")
          .audits("name");

  public static final MethodSpec<AuthEnableRequest, AuthEnableResponse> AUTH_ENABLE =
      MethodSpec.writes(AuthGrpc.getAuthEnableMethod(), CONTENT).in(USERS).at("/v3/auth/enable");

  public static final MethodSpec<AuthDisableRequest, AuthDisableResponse> AUTH_DISABLE =
      MethodSpec.writes(AuthGrpc.getAuthDisableMethod(), CONTENT).in(USERS).at("/v3/auth/disable");

  public static final MethodSpec<AuthStatusRequest, AuthStatusResponse> AUTH_STATUS =
      MethodSpec.reads(AuthGrpc.getAuthStatusMethod(), CONTENT).in(USERS).at("/v3/auth/status");

  public static final MethodSpec<AuthUserAddRequest, AuthUserAddResponse> USER_ADD =
      MethodSpec.writes(AuthGrpc.getUserAddMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/user/add")
          .audits("name")
          .that(CHARGED);

  public static final MethodSpec<AuthUserGetRequest, AuthUserGetResponse> USER_GET =
      MethodSpec.reads(AuthGrpc.getUserGetMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/user/get")
          .audits("name")
          .that(CHARGED);

  public static final MethodSpec<AuthUserListRequest, AuthUserListResponse> USER_LIST =
      MethodSpec.reads(AuthGrpc.getUserListMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/user/list")
          .that(CHARGED);

  public static final MethodSpec<AuthUserDeleteRequest, AuthUserDeleteResponse> USER_DELETE =
      MethodSpec.writes(AuthGrpc.getUserDeleteMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/user/delete")
          .audits("name");

  public static final MethodSpec<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>
      USER_CHANGE_PASSWORD =
          MethodSpec.writes(AuthGrpc.getUserChangePasswordMethod(), CONTENT)
              .in(USERS)
              .at("/v3/auth/user/changepw")
              .audits("name")
              .that(CHARGED);

  public static final MethodSpec<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>
      USER_GRANT_ROLE =
          MethodSpec.writes(AuthGrpc.getUserGrantRoleMethod(), CONTENT)
              .in(USERS)
              .at("/v3/auth/user/grant")
              .audits("user", "role")
              .that(CHARGED);

  public static final MethodSpec<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>
      USER_REVOKE_ROLE =
          MethodSpec.writes(AuthGrpc.getUserRevokeRoleMethod(), CONTENT)
              .in(USERS)
              .at("/v3/auth/user/revoke")
              .audits("name", "role");

  public static final MethodSpec<AuthRoleAddRequest, AuthRoleAddResponse> ROLE_ADD =
      MethodSpec.writes(AuthGrpc.getRoleAddMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/role/add")
          .audits("name")
          .that(CHARGED);

  public static final MethodSpec<AuthRoleGetRequest, AuthRoleGetResponse> ROLE_GET =
      MethodSpec.reads(AuthGrpc.getRoleGetMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/role/get")
          .audits("role")
          .that(CHARGED);

  public static final MethodSpec<AuthRoleListRequest, AuthRoleListResponse> ROLE_LIST =
      MethodSpec.reads(AuthGrpc.getRoleListMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/role/list")
          .that(CHARGED);

  public static final MethodSpec<AuthRoleDeleteRequest, AuthRoleDeleteResponse> ROLE_DELETE =
      MethodSpec.writes(AuthGrpc.getRoleDeleteMethod(), CONTENT)
          .in(USERS)
          .at("/v3/auth/role/delete")
          .audits("role");

  public static final MethodSpec<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>
      ROLE_GRANT_PERMISSION =
          MethodSpec.writes(AuthGrpc.getRoleGrantPermissionMethod(), CONTENT)
              .in(USERS)
              .at("/v3/auth/role/grant")
              .audits("name", "permType")
              .that(CHARGED);

  public static final MethodSpec<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>
      ROLE_REVOKE_PERMISSION =
          MethodSpec.writes(AuthGrpc.getRoleRevokePermissionMethod(), CONTENT)
              .in(USERS)
              .at("/v3/auth/role/revoke")
              .audits("role");

  public static final MethodSpec<LockRequest, LockResponse> LOCK =
      MethodSpec.writes(LockGrpc.getLockMethod(), CONTENT)
          .in(LEASES)
          .that(WAITS)
          .at("/v3/lock/lock")
          .audits("name");

  public static final MethodSpec<UnlockRequest, UnlockResponse> UNLOCK =
      MethodSpec.writes(LockGrpc.getUnlockMethod(), CONTENT)
          .in(LEASES)
          .at("/v3/lock/unlock")
          .that(RELEASES);

  public static final MethodSpec<CampaignRequest, CampaignResponse> CAMPAIGN =
      MethodSpec.writes(ElectionGrpc.getCampaignMethod(), CONTENT)
          .in(LEASES)
          .that(WAITS)
          .at("/v3/election/campaign")
          .audits("name");

  public static final MethodSpec<ProclaimRequest, ProclaimResponse> PROCLAIM =
      MethodSpec.writes(ElectionGrpc.getProclaimMethod(), CONTENT)
          .in(LEASES)
          .at("/v3/election/proclaim");

  public static final MethodSpec<LeaderRequest, LeaderResponse> LEADER =
      MethodSpec.reads(ElectionGrpc.getLeaderMethod(), CONTENT)
          .in(LEASES)
          .at("/v3/election/leader")
          .audits("name");

  public static final MethodSpec<LeaderRequest, LeaderResponse> OBSERVE =
      MethodSpec.reads(ElectionGrpc.getObserveMethod(), CONTENT)
          .in(LEASES)
          .that(WAITS)
          .at("/v3/election/observe")
          .audits("name");

  public static final MethodSpec<ResignRequest, ResignResponse> RESIGN =
      MethodSpec.writes(ElectionGrpc.getResignMethod(), CONTENT)
          .in(LEASES)
          .at("/v3/election/resign")
          .that(RELEASES);

  private EtcdMethods() {}

  private static boolean writes(TxnRequest txn) {
    return txn.getSuccessList().stream().anyMatch(EtcdMethods::writes)
        || txn.getFailureList().stream().anyMatch(EtcdMethods::writes);
  }

  private static boolean writes(RequestOp operation) {
    return operation.hasRequestTxn()
        ? writes(operation.getRequestTxn())
        : operation.hasRequestPut() || operation.hasRequestDeleteRange();
  }
}
