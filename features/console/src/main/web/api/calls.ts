// Calls and streams of the JSON gateway. They go to the member that served the page, and to no other host.
import { decodeResponse, encodeRequest, type Method, type RequestOf, type ResponseOf } from "./codec";
import { ApiError } from "./errors";
import { isAboutCluster, pathOf } from "./paths";
import {
  DEFAULT_KEYSPACE,
  forgetLogins,
  loginFor,
  logins,
  refreshAll,
  reportReachable,
  reportRefusedToken,
  selectedKeyspace,
  setLogin,
} from "./session";

export interface CallOptions {
  /** Default: `default` for calls about the cluster, otherwise the selected keyspace. */
  keyspace?: string;
  signal?: AbortSignal;
  /** Default: 15 s. */
  timeoutMillis?: number;
  /** Sends no token, and never opens the login. */
  anonymous?: boolean;
  /** Further gRPC metadata, such as `concord-shard`. Streams cannot send it. */
  metadata?: Record<string, string>;
}

const TIMEOUT_MILLIS = 15_000;
const PROBE_TIMEOUT_MILLIS = 4000;

/** A browser opens six connections to a host. Calls that wait for a quorum must leave one for `probeMember`. */
const MAX_OPEN_CALLS = 5;
let openCalls = 0;
const queuedCalls: (() => void)[] = [];

async function admitCall(): Promise<void> {
  if (openCalls < MAX_OPEN_CALLS) openCalls++;
  else await new Promise<void>((start) => queuedCalls.push(start));
}

function endCall(): void {
  const next = queuedCalls.shift();
  if (next) next();
  else openCalls--;
}

function keyspaceOf(method: Method, options: CallOptions): string {
  return options.keyspace ?? (isAboutCluster(method) ? DEFAULT_KEYSPACE : selectedKeyspace());
}

/** The gateway is beside `/console/`, also behind a proxy that adds a prefix. */
function urlOf(path: string): URL {
  return new URL(`..${path}`, location.href);
}

/** Runs a method with one response. Rejects with an `ApiError`. */
export async function call<M extends Method>(
  method: M,
  request: RequestOf<M>,
  options: CallOptions = {},
): Promise<ResponseOf<M>> {
  const keyspace = keyspaceOf(method, options);
  const token = options.anonymous ? undefined : loginFor(keyspace)?.token;
  const headers = new Headers({ "Content-Type": "application/json" });
  if (token) headers.set("Authorization", token);
  if (keyspace !== DEFAULT_KEYSPACE) headers.set("Grpc-Metadata-Concord-Keyspace", encodeURIComponent(keyspace));
  for (const [name, value] of Object.entries(options.metadata ?? {})) headers.set(`Grpc-Metadata-${name}`, value);
  const url = urlOf(pathOf(method));
  const body = encodeRequest(request);
  await admitCall();
  const timeout = AbortSignal.timeout(options.timeoutMillis ?? TIMEOUT_MILLIS);
  const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout;
  let response: Response;
  let text: string;
  try {
    response = await fetch(url, { method: "POST", headers, body, signal });
    text = await response.text();
  } catch {
    if (options.signal?.aborted) throw new ApiError("CANCELLED", "the call was cancelled", keyspace);
    if (timeout.aborted) throw new ApiError("DEADLINE_EXCEEDED", "request timed out", keyspace);
    void probeMember();
    throw new ApiError("UNREACHABLE", "the member does not respond", keyspace);
  } finally {
    endCall();
  }
  if (response.ok) return decodeResponse(method, JSON.parse(text));
  const error = parseError(response.status, text, keyspace);
  if (error.needsLogin && !options.anonymous) reportRefusedToken(keyspace, token);
  throw error;
}

function parseError(status: number, text: string, keyspace: string): ApiError {
  try {
    const json = JSON.parse(text);
    if (json.message === "Not Found")
      return new ApiError("UNIMPLEMENTED", "this member does not have the call", keyspace);
    if (typeof json.code === "number") return new ApiError(json.code, json.message ?? `error ${json.code}`, keyspace);
  } catch {
    // A proxy or the HTTP server has answered, not the gateway.
  }
  return new ApiError(
    status >= 502 ? "UNAVAILABLE" : "UNKNOWN",
    text.trim().slice(0, 300) || `HTTP ${status}`,
    keyspace,
  );
}

export interface Stream<M extends Method> {
  /** Sends a further request. */
  send(request: RequestOf<M>): void;
  /** Ends the stream. No callback runs afterwards. */
  close(): void;
}

/** Runs a streaming method over a WebSocket. `onEnd` runs once, without an error at a regular end. */
export function openStream<M extends Method>(
  method: M,
  request: RequestOf<M>,
  onMessage: (response: ResponseOf<M>) => void,
  onEnd: (error?: ApiError) => void,
  options: Pick<CallOptions, "keyspace"> = {},
): Stream<M> {
  const keyspace = keyspaceOf(method, options);
  const token = loginFor(keyspace)?.token;
  const url = urlOf(pathOf(method));
  url.protocol = url.protocol.replace("http", "ws");
  if (keyspace !== DEFAULT_KEYSPACE) url.searchParams.set("keyspace", keyspace);
  const socket = new WebSocket(url, token ? ["Bearer", token] : []);
  const unsent = [encodeRequest(request)];
  let closed = false;
  const close = () => {
    closed = true;
    // Closing a socket during its handshake is logged as an error.
    if (socket.readyState === WebSocket.OPEN) socket.close();
  };
  const end = (error?: ApiError) => {
    if (closed) return;
    close();
    if (error?.needsLogin) reportRefusedToken(keyspace, token);
    onEnd(error);
  };
  socket.onopen = () => {
    if (closed) socket.close();
    else for (const text of unsent.splice(0)) socket.send(text);
  };
  socket.onmessage = (event) => {
    if (closed) return;
    const json = JSON.parse(event.data);
    if (json.result) onMessage(decodeResponse(method, json.result));
    else end(parseError(500, JSON.stringify(json.error ?? json), keyspace));
  };
  socket.onclose = (event) => {
    if (event.code === 1000 || closed) return end();
    void probeMember();
    end(new ApiError("UNREACHABLE", "the connection to the member was lost", keyspace));
  };
  return {
    send(next) {
      if (socket.readyState === WebSocket.OPEN) socket.send(encodeRequest(next));
      else unsent.push(encodeRequest(next));
    },
    close,
  };
}

/** Finds out whether the member of this page answers. It needs no user and no quorum. */
export async function probeMember(): Promise<void> {
  try {
    const response = await fetch(urlOf("/version"), {
      cache: "no-store",
      signal: AbortSignal.timeout(PROBE_TIMEOUT_MILLIS),
    });
    await response.text();
    reportReachable(response.status < 502);
  } catch {
    reportReachable(false);
  }
}

/** Logs in to a keyspace; if it has no users of its own, to `default`. The password is not kept. */
export async function logIn(keyspace: string, user: string, password: string): Promise<void> {
  try {
    const options = { keyspace, anonymous: true, metadata: { "concord-revocable-token": "true" } };
    const { token } = await call("Auth/Authenticate", { name: user, password }, options);
    // A closed or sharded keyspace passes the login on to `default`.
    const session = await call("Inspection/DescribeSession", {}, { keyspace, anonymous: true, metadata: { token } });
    const usersOf = session.users_of === DEFAULT_KEYSPACE ? DEFAULT_KEYSPACE : keyspace;
    const replaced = logins.get().get(usersOf)?.token;
    setLogin(usersOf, { user, token });
    refreshAll();
    await endToken(usersOf, replaced);
  } catch (error) {
    const withoutUsers = error instanceof ApiError && ["FAILED_PRECONDITION", "UNIMPLEMENTED"].includes(error.code);
    if (!withoutUsers || keyspace === DEFAULT_KEYSPACE) throw error;
    await logIn(DEFAULT_KEYSPACE, user, password);
  }
}

/** Ends a token at the server. Returns false if it may still be valid. */
async function endToken(keyspace: string, token: string | undefined): Promise<boolean> {
  try {
    if (token) await call("Inspection/EndSession", {}, { keyspace, anonymous: true, metadata: { token } });
    return true;
  } catch (error) {
    return error instanceof ApiError && (error.needsLogin || error.code === "NOT_FOUND");
  }
}

/** Forgets the tokens of all keyspaces, and ends them at the server. Returns false if one may still be valid. */
export async function logOut(): Promise<boolean> {
  const ended = [...logins.get()].map(([keyspace, { token }]) => endToken(keyspace, token));
  forgetLogins();
  return (await Promise.all(ended)).every(Boolean);
}
