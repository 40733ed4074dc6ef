// The only place that reads the texts of statuses. etcd and cancelled watches have no trailer `concord-error`.

const NAMES: [string, RegExp][] = Object.entries({
  NO_LEADER: "etcdserver: no leader",
  NO_REPLICA_HERE: "concordkv: this member has no replica",
  NOT_PRIMARY: "concordkv: not the primary",
  NOT_SUPPORTED_FOR_LEARNER: "etcdserver: rpc not supported for learner",
  NOT_SUPPORTED_FOR_WITNESS: "concordkv: this member is a witness",
  TOO_MANY_REQUESTS: "etcdserver: too many requests",
  UNHEALTHY: "etcdserver: unhealthy cluster",
  NOT_ENOUGH_STARTED: "etcdserver: re-configuration failed due to not enough started members",
  COMPACTED: "etcdserver: mvcc: required revision has been compacted",
  NO_SPACE: "etcdserver: mvcc: database space exceeded",
  LEASE_EXISTS: "etcdserver: lease already exists",
  LEASE_NOT_FOUND: "etcdserver: requested lease not found",
  PERMISSION_DENIED: "etcdserver: permission denied",
  LOGIN_FAILED: "etcdserver: authentication failed",
  INVALID_AUTH_TOKEN: "etcdserver: invalid auth token",
  AUTH_REVISION_OLD: "etcdserver: revision of auth store is old",
  USER_EMPTY: "etcdserver: user name is empty",
  AUTH_NOT_ENABLED: "etcdserver: authentication is not enabled",
  KEYSPACE_NOT_FOUND: "concordkv: there is no keyspace of this name",
  KEYSPACE_CLOSING: "concordkv: the keyspace is being dropped",
  KEYSPACE_IS_SHARDED: "concordkv: a sharded keyspace does not support",
  TOO_MANY_OPERATIONS: "etcdserver: too many operations",
}).map(([name, start]) => [name, new RegExp(`^${start}`)]);

/** The reason for the end of a watch can quote a status. A transaction names the keyspace of its error. */
const FRAME = /^(?:rpc error: code = \w+ desc = )?(?:keyspace (\S+): )?/;

/** The text of gRPC for a request that has not left this process. */
export const NOT_SENT = "No connection established";
export const NO_STREAM = "the connection has no free stream";
export const REFUSED = "Stream refused by server";
export const EXCLUDED = "the connection was closed with GOAWAY before the request";
export const NO_KEYSPACES =
  "the server has no keyspaces (it is an etcd, or a proxy leads to one or drops health checks)";

const UNPROCESSED = [NOT_SENT, NO_STREAM, EXCLUDED, NO_KEYSPACES, "Failed to start HTTP/2 stream"];

export function nameOf(text: string): string | undefined {
  const message = text.replace(FRAME, "");
  return NAMES.find(([, start]) => start.test(message))?.[0];
}

export function keyspaceOf(text: string): string | undefined {
  return FRAME.exec(text)?.[1];
}

/** Whether a member wrote the text, and not gRPC or a proxy. */
export function isOfMember(text: string): boolean {
  return /(etcdserver|concordkv): /.test(text);
}

/** Whether the text proves that no server has processed the request. */
export function wasNotSent(text: string): boolean {
  return UNPROCESSED.some((start) => text.startsWith(start));
}

/** Whether a connection was established, and then ended or refused the call. */
export function lostConnection(text: string): boolean {
  return ![NOT_SENT, NO_STREAM].some((start) => text.startsWith(start));
}

/** Whether a proxy has responded with a status of HTTP, and not with one of gRPC. */
export function isHttpStatus(text: string): boolean {
  return text.startsWith("Received HTTP status code ");
}

/** Whether an etcd has rejected a path of ConcordKV. */
export function lacksOwnServices(text: string): boolean {
  return text.startsWith("unknown service concordkv.");
}

export function isTooLarge(text: string): boolean {
  return text === "Received HTTP status code 413";
}

export function namesShard(text: string): boolean {
  return /\bshard \d/.test(text);
}

/** Adds the way to replace a watch. */
export function withRestartAdvice(reason: string): string {
  const advice = "scan a snapshot, and watch after it (with etcd: read the range, and watch after its revision)";
  return reason.includes("snapshot") ? reason : `${reason}: ${advice}`;
}
