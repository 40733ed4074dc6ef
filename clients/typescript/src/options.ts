import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { type ChannelCredentials, type ChannelOptions, credentials } from "@grpc/grpc-js";

const DEFAULT_PORT = 2379;

export interface User {
  user: string;
  /** A password, or a function that supplies one for each login. */
  password: string | (() => string | Promise<string>);
}

export interface ClientOptions extends Partial<User> {
  /** All members. The default is the variable `CONCORD_ENDPOINTS`, or else `127.0.0.1:2379`. */
  endpoints?: string | readonly string[];
  keyspace?: string;
  /** A signed token from elsewhere, instead of a user. */
  token?: string;
  /** The user for each other keyspace of `transactAcross`. */
  keyspaceUsers?: Record<string, User>;
  /** As in `node:tls`: `ca`, `cert` and `key` are the contents of PEM files. */
  tls?: SecureContextOptions;
  /** The limit of a call with all its attempts; 5,000 by default. */
  timeoutMillis?: number;
}

export interface CallOptions {
  /** Ends the call with the reason of the signal. A write that was sent ends with an `OutcomeUnknownError`. */
  signal?: AbortSignal;
  /** Replaces the limit of the client for each request of this call. */
  timeoutMillis?: number;
}

export interface Endpoint {
  text: string;
  host: string;
  target: string;
  secure: boolean;
}

const NAMES = ["endpoints", "keyspace", "user", "password", "token", "keyspaceUsers", "tls", "timeoutMillis"];

export function checkOptions(options: ClientOptions): void {
  const unknown = Object.keys(options).find((name) => !NAMES.includes(name));
  if (unknown) throw new TypeError(`there is no option ${unknown}: give an object with ${NAMES.join(", ")}`);
  if (!options.user !== !options.password) throw new TypeError("give both user and password, or neither of them");
  if (options.user && options.token) throw new TypeError("give either a user or a token");
  if (/[^!-~]/.test(options.token?.trim() ?? "")) {
    throw new TypeError("a token has only printable ASCII characters, without blanks");
  }
  for (const name of [options.keyspace || "default", ...Object.keys(options.keyspaceUsers ?? {})]) {
    if (!/^[a-z0-9-]{1,63}$/.test(name)) {
      throw new TypeError(`"${name}" is no keyspace: a name has 1 to 63 lower-case letters, digits and hyphens`);
    }
  }
}

/** Endpoints without a scheme use TLS if `tls` is set or another one does, so no password leaves in clear text. */
export function parseEndpoints(options: ClientOptions): Endpoint[] {
  const texts = String(options.endpoints ?? (process.env.CONCORD_ENDPOINTS || "127.0.0.1")).match(/[^,\s]+/g);
  if (!texts) throw new TypeError("there are no endpoints: list the members of the cluster, such as 127.0.0.1:2379");
  const tls = Boolean(options.tls) || texts.some((text) => /^https:/i.test(text));
  return [...new Set(texts)].map((text) => {
    const socket = /^unix(s?):\/\/(.+)/i.exec(text);
    if (socket) return { text, host: "localhost", target: `unix:${socket[2]}`, secure: Boolean(socket[1]) };
    const [, scheme, host, port = DEFAULT_PORT] =
      /^(?:(https?):\/\/)?([\w.-]+|\[[\w:.%]+\])(?::(\d+))?(?:\/.*)?$/i.exec(text) ?? [];
    if (!host || Number(port) < 1 || Number(port) > 65535) {
      throw new TypeError(`endpoint "${text}" is not of the form host:port, https://host:port or unix://path`);
    }
    return {
      text,
      host: host.replace(/[[\]]/g, ""),
      target: `dns:${host}:${port}`,
      secure: scheme ? scheme.toLowerCase() === "https" : tls,
    };
  });
}

export function security({ host, secure }: Endpoint, tls: SecureContext): [ChannelCredentials, ChannelOptions] {
  if (!secure) return [credentials.createInsecure(), {}];
  // gRPC would send an address as the server name, which TLS forbids. The certificate must still be for the address.
  return [
    credentials.createFromSecureContext(tls, { checkServerIdentity: (_, cert) => checkServerIdentity(host, cert) }),
    isIP(host) ? { "grpc.ssl_target_name_override": "address.invalid" } : {},
  ];
}

export function loadTls(tls: SecureContextOptions = {}): SecureContext {
  if (!tls.cert !== !tls.key) throw new TypeError("give tls both cert and key, or neither of them");
  try {
    for (const authority of [tls.ca ?? []].flat()) new X509Certificate(authority); // Node would ignore a bad one
    return createSecureContext(tls);
  } catch (cause) {
    throw new TypeError(`tls needs the contents of PEM files, and a matching key: ${cause}`, { cause });
  }
}
