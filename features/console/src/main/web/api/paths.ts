import type { Method } from "./codec";

/** The paths of etcd's methods below `/v3/`. */
const ETCD_PATHS: Partial<Record<Method, string>> = {
  "KV/Compact": "kv/compaction",
  "Watch/Watch": "watch",
  "Maintenance/MoveLeader": "maintenance/transfer-leadership",
  "Auth/UserChangePassword": "auth/user/changepw",
  "Auth/UserGrantRole": "auth/user/grant",
  "Auth/UserRevokeRole": "auth/user/revoke",
  "Auth/RoleGrantPermission": "auth/role/grant",
  "Auth/RoleRevokePermission": "auth/role/revoke",
};

export function pathOf(method: Method): string {
  const lower = method.toLowerCase();
  if (!/^(kv|watch|lease|cluster|maintenance|auth|lock|election)\//.test(lower)) return `/v3/concordkv/${lower}`;
  const regular = lower.replace(/^(lease|auth)\/\1(?!enticate)/, "$1/").replace(/\/(member|user|role)/, "/$1/");
  return `/v3/${ETCD_PATHS[method] ?? regular}`;
}

/** Whether only the keyspace `default` serves the method. */
export function isAboutCluster(method: Method): boolean {
  return /^(Backups|Keyspaces|Placement|Standby|Members|Cluster)\/|^Inspection\/(Describe|Diagnose|Metrics|Events)$/.test(
    method,
  );
}
