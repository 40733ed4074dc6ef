import type { TlsOptions } from "./tls.js";

export interface User {
  user: string;
  /** A password, or a function that supplies one for each login. */
  password: string | (() => string | Promise<string>);
}

export interface ClientOptions extends Partial<User> {
  /** All members. The default is the variable `CONCORD_ENDPOINTS`, or else `127.0.0.1:2379`. */
  endpoints?: string | readonly string[];
  /** The default is the variable `CONCORD_KEYSPACE`. */
  keyspace?: string;
  /** A signed token from elsewhere, instead of a user. */
  token?: string;
  /** The user for each other keyspace of `transactAcross`. */
  keyspaceUsers?: Record<string, User>;
  tls?: TlsOptions;
  /** The limit of a call with all its attempts; 5,000 by default. */
  timeoutMillis?: number;
  /** The period in which the endpoints follow the members of the cluster. By default, they never change. */
  followMembersMillis?: number;
  /** An HTTP proxy for all connections as `http://host:port`, or `none`. The default is the variable `CONCORD_PROXY`. */
  proxy?: string;
}

export interface CallOptions {
  /** Ends the call with the reason of the signal. A write that was sent ends with an `OutcomeUnknownError`. */
  signal?: AbortSignal;
  /** Replaces the limit of the client for each request of this call. */
  timeoutMillis?: number;
}

export interface WriteOptions extends CallOptions {
  /**
   * A text of 1 to 255 bytes. All calls with this key take effect once, for 24 hours and from any process. It requires
   * ConcordKV 1.2.
   */
  idempotencyKey?: string;
}

/** Refuses unknown options, which a program without a type checker would lose without a word. */
export function checkNames<T extends object>(options: T, ...names: (keyof T & string)[]): void {
  const known = `give an object with ${names.join(", ")}`;
  if (typeof options !== "object" || options === null || options instanceof AbortSignal) {
    throw new TypeError(`these are no options: ${known}`);
  }
  const unknown = Object.keys(options).find((name) => !(names as string[]).includes(name));
  if (unknown !== undefined) throw new TypeError(`there is no option ${unknown}: ${known}`);
}

/** As {@link checkNames}, for a call with these options beside the common ones. */
export function checkCall<T extends CallOptions>(options: T, ...names: (keyof T & string)[]): void {
  checkNames(options, ...names, "signal", "timeoutMillis");
}

export function checkOptions(options: ClientOptions): void {
  const users = ["user", "password", "token", "keyspaceUsers"] as const;
  checkNames(options, "endpoints", "keyspace", ...users, "tls", "timeoutMillis", "followMembersMillis", "proxy");
  for (const user of Object.values(options.keyspaceUsers ?? {})) checkNames(user, "user", "password");
  if (!options.user !== !options.password) throw new TypeError("give both user and password, or neither of them");
  if (options.user && options.token) throw new TypeError("give either a user or a token");
  if (/[^!-~]/.test(options.token?.trim() ?? "")) {
    throw new TypeError("a token has only printable ASCII characters, without blanks");
  }
  const own = options.keyspace === undefined ? selectedKeyspace(options) || "default" : options.keyspace;
  for (const name of [own, ...Object.keys(options.keyspaceUsers ?? {})]) {
    if (!name || !/^[a-z0-9-]{1,63}$/.test(name)) {
      throw new TypeError(`"${name}" is no keyspace: a name has 1 to 63 lower-case letters, digits and hyphens`);
    }
  }
}

/** Returns the option, or else the variable. It is empty if the endpoints select the keyspace. */
export function selectedKeyspace(options: ClientOptions): string {
  if (options.keyspace === undefined && process.env.CONCORD_KEYSPACE === "") {
    throw new TypeError("CONCORD_KEYSPACE is empty: give it a value, or unset it");
  }
  return options.keyspace ?? process.env.CONCORD_KEYSPACE ?? "";
}
