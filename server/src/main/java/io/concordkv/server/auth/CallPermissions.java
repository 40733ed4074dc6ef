package io.concordkv.server.auth;

import static io.concordkv.server.auth.CallPermission.ANYBODY;
import static io.concordkv.server.auth.CallPermission.CONTENT;
import static io.concordkv.server.auth.CallPermission.LATEST_ROOT;
import static io.concordkv.server.auth.CallPermission.ROOT;
import static io.concordkv.server.auth.CallPermission.USER;

import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmRequest.AlarmAction;
import java.util.Map;
import java.util.TreeMap;

/// The permission that each method of each service needs. A server does not start with a method
/// that is missing here.
///
/// The permission of each operation on keys is in `OperationRules` of the node.
public final class CallPermissions {
  private static final Map<String, CallPermission> BY_METHOD = new TreeMap<>();

  static {
    put("etcdserverpb.KV", CONTENT, "Range", "RangeStream", "Put", "DeleteRange", "Txn");
    put("etcdserverpb.KV", ROOT, "Compact");
    put("etcdserverpb.Watch", CONTENT, "Watch");
    put("etcdserverpb.Lease", CONTENT, "LeaseKeepAlive", "LeaseTimeToLive", "LeaseLeases");
    // The keys of the lease count, too.
    put("etcdserverpb.Lease", USER, "LeaseGrant", "LeaseRevoke");
    put("etcdserverpb.Cluster", USER, "MemberList");
    put("etcdserverpb.Cluster", ROOT, "MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote");
    put("etcdserverpb.Maintenance", USER, "Status");
    // To see alarms takes any user.
    put("etcdserverpb.Maintenance", ROOT, "Alarm");
    put(
        "etcdserverpb.Maintenance",
        ROOT,
        "Defragment",
        "Downgrade",
        "Hash",
        "HashKV",
        "MoveLeader",
        "Snapshot");
    put("etcdserverpb.Auth", ANYBODY, "Authenticate");
    // Members check changes when they apply them. A user may see itself and its own roles.
    put(
        "etcdserverpb.Auth",
        CONTENT,
        "AuthEnable",
        "AuthDisable",
        "AuthStatus",
        "UserAdd",
        "UserGet",
        "UserList",
        "UserDelete",
        "UserChangePassword",
        "UserGrantRole",
        "UserRevokeRole",
        "RoleAdd",
        "RoleGet",
        "RoleList",
        "RoleDelete",
        "RoleGrantPermission",
        "RoleRevokePermission");
    // They read and write keys on behalf of the caller.
    put("v3lockpb.Lock", CONTENT, "Lock", "Unlock");
    put("v3electionpb.Election", CONTENT, "Campaign", "Proclaim", "Leader", "Observe", "Resign");
    put("concordkv.v1.Members", ROOT, "Replace");
    put("concordkv.v1.Snapshots", ROOT, "Save");
    // The default keyspace serves them, so they take a `root` of the whole cluster.
    put("concordkv.v1.Keyspaces", ROOT, "List", "Compact");
    put("concordkv.v1.Keyspaces", LATEST_ROOT, "Create", "Alter", "Drop", "ResetRoot");
    put(
        "concordkv.v1.Placement",
        ROOT,
        "ListNodes",
        "AlterNode",
        "ListShards",
        "MoveReplica",
        "Balance");
    // Each keyspace checks the user of its part.
    put("concordkv.v1.Store", CONTENT, "Read", "Commit", "Watch", "Lock", "Release", "Identify");
    put("concordkv.v1.Store", ROOT, "ListTransactions");
    put("grpc.health.v1.Health", ANYBODY, "Check", "List", "Watch");
  }

  private CallPermissions() {}

  private static void put(String service, CallPermission permission, String... methods) {
    for (var method : methods) {
      BY_METHOD.put(service + "/" + method, permission);
    }
  }

  /// Returns the permission for `method`, with its full name.
  public static CallPermission of(String method) {
    var permission = BY_METHOD.get(method);
    if (permission == null) {
      throw new IllegalStateException(
          "the method " + method + " needs an entry in the table of permissions");
    }
    return permission;
  }

  /// Returns the permission for `request`, if its method needs `usual`.
  public static CallPermission of(CallPermission usual, Object request) {
    return request instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.GET
        ? USER
        : usual;
  }
}
