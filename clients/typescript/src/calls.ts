import {
  create,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { backoff } from "./backoff.js";
import { type Endpoint, parseEndpoints } from "./endpoints.js";
import { ignoreFailure, isNamed, OverdueError, type RejectedError } from "./errors.js";
import { followMembers } from "./following.js";
import { checkTexts, toBuffer } from "./keys.js";
import { Generations, type Headers, historyOf, idIn, Member, NEEDS_LEADER, pathOf, type Request } from "./member.js";
import { type CallOptions, type ClientOptions, checkOptions, selectedKeyspace, type User } from "./options.js";
import { type Keyspace, Keyspaces } from "./proto/concord/keyspaces_pb.js";
import { Store } from "./proto/concord/store_pb.js";
import { Auth, Cluster, Lease, Watch } from "./proto/etcd/rpc_pb.js";
import { selectProxies } from "./proxy.js";
import { Renewals } from "./renewals.js";
import { KeyedWrite, type KeyOptions, KeySlots, keepUnknown, needsKey } from "./resend.js";
import { type CallKind, Router } from "./router.js";
import { ShardRoutes, type Target } from "./shards.js";
import { SharedWatches } from "./shared-watches.js";
import { keyspaceOf } from "./texts.js";
import { TlsContexts } from "./tls.js";
import { HotKeys } from "./turns.js";
import { type Limits, positive, Scope, settles, sleep } from "./waiting.js";
import { isRange, type WatchCall, type WatchMessage, type WatchRequest } from "./watch-streams.js";

const MAX_LOGINS = 3;
/** An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome. */
const LAST_ATTEMPT_MILLIS = 500;

export type Input<M extends DescMethod> = MessageInitShape<M["input"]>;
export type Output<M extends DescMethod> = MessageShape<M["output"]>;

interface Login extends User {
  keyspace: string;
  /** Empty while the keyspace has no authentication. */
  token?: string;
  /** The running login, with the deadline of the call that began it. */
  pending?: { token: Promise<string>; deadline: number };
}

export interface RequestOptions extends CallOptions, KeyOptions {
  /** It marks a commit with random bytes: the time after its timeout for which it is resent. */
  resendMillis?: number;
  /** Whether it is repeated after `TOO_MANY_REQUESTS`, with a backoff and within its timeout. */
  outlastsOverload?: boolean;
  /** Whether a request with a transaction rank goes to the member of this rank; true by default. */
  pinned?: boolean;
}

interface Exchange<A> {
  answer: A;
  /** The header `concord-history`; empty if the member names none. */
  history: string;
}

/** Adds the keyspace, the tokens and the time limit to calls. */
export class Calls {
  readonly keyspace: string;
  readonly router: Router;
  /** It is aborted when the client is closed. */
  readonly life = new Scope();
  readonly renewals: Renewals;
  readonly hotKeys = new HotKeys();
  readonly timeoutMillis: number;
  readonly #shards: ShardRoutes;
  readonly #watches = new WeakMap<Member, SharedWatches>();
  readonly #slots = new KeySlots();
  readonly #headers: Headers;
  readonly #own: Login[];
  readonly #others: Login[];

  constructor(options: ClientOptions) {
    checkOptions(options);
    const { keyspace = selectedKeyspace(options), user, password, token = "", keyspaceUsers = {} } = options;
    const selection = { "concord-keyspace": keyspace };
    const tls = new TlsContexts(options.tls);
    this.keyspace = keyspace;
    this.timeoutMillis = positive("timeoutMillis", options.timeoutMillis ?? 5000);
    const generations = new Generations();
    const proxyOf = selectProxies(options.proxy);
    const { followMembersMillis } = options;
    if (followMembersMillis !== undefined) positive("followMembersMillis", followMembersMillis);
    const connect = (endpoint: Endpoint) =>
      new Member(endpoint, tls, proxyOf(endpoint), selection, this.life.signal, generations);
    this.router = new Router(parseEndpoints(options.endpoints, Boolean(options.tls)).map(connect));
    this.#shards = new ShardRoutes(this.router, keyspace, () => this.describe({}), this.life.signal);
    this.renewals = new Renewals(this.router, () =>
      this.#withTokens(Lease.method.leaseKeepAlive, this.#limits({}, this.life.signal), async (headers) => ({
        ...headers,
        ...NEEDS_LEADER,
      })),
    );
    this.#headers = { ...selection, token: token.trim() };
    this.#own = user && password ? [{ keyspace, user, password }] : [];
    this.#others = Object.entries(keyspaceUsers).map(([name, each]) => ({ ...each, keyspace: name }));
    if (followMembersMillis) {
      const listMembers = () => this.send("read", Cluster.method.memberList, { linearizable: true }, {});
      followMembers(this.router, listMembers, followMembersMillis, connect, this.life.signal).catch(ignoreFailure);
    }
  }

  /** Returns a scope that ends with the client and with the signal of the caller. */
  scope(options: CallOptions): Scope {
    return new Scope(this.life.signal, options.signal);
  }

  async send<M extends DescMethod>(
    kind: CallKind,
    method: M,
    input: Input<M>,
    options: RequestOptions,
  ): Promise<Output<M>> {
    return (await this.exchange(kind, method, input, options, Boolean(this.keyspace))).answer;
  }

  /** Reads the partitioning and the shards of the keyspace, as one member knows them. */
  async describe(options: CallOptions): Promise<Keyspace | undefined> {
    const request = { name: this.keyspace, routesOnly: true };
    const { answer } = await this.exchange("local read", Keyspaces.method.list, request, options, false, "default");
    return answer.keyspaces[0];
  }

  /** As `send`, with the history of the answer. Unless it is `routed`, this is the history of the whole keyspace. */
  async exchange<M extends DescMethod>(
    kind: CallKind,
    method: M,
    input: Input<M>,
    options: RequestOptions,
    routed = false,
    keyspace = this.keyspace,
  ): Promise<Exchange<Output<M>>> {
    using scope = this.scope(options);
    const limits = this.#limits(options, scope.signal);
    const message = create<M["input"]>(method.input, input);
    const request = encode(method, message as Input<M>); // at once, since the caller may reuse its buffers
    const routes = routed && this.#shards.awaitedBy(message);
    if (routes) await settles(routes, (limits.deadline - performance.now()) / 2, limits.signal);
    const keyed = options.idempotencyKey || options.resendMillis !== undefined || needsKey(method, message);
    const write = kind === "write" && keyed ? new KeyedWrite(method.name, message, this.#slots, options) : undefined;
    const target = routed ? this.#shards.find(message, kind === "local read", options.pinned ?? true) : {};
    const attempt = async (limits: Limits) => {
      const send = (headers: Headers) => {
        const selected = { ...request, headers: { ...headers, "concord-keyspace": keyspace } };
        return this.#unary(kind, method.name, selected, limits, target, write);
      };
      for (let retries = 0; ; retries++) {
        try {
          return await this.#withTokens(method, limits, send, keyspace);
        } catch (error) {
          const pause = backoff(retries);
          const late = performance.now() + pause + LAST_ATTEMPT_MILLIS > limits.deadline;
          if (!options.outlastsOverload || !isNamed(error, "TOO_MANY_REQUESTS") || late) throw error;
          await sleep(pause, limits.signal);
        }
      }
    };
    if (!write) return await attempt(limits);
    const deadline = limits.deadline + (options.resendMillis ?? 0);
    const next = () => ({ ...limits, deadline: Math.min(this.#limits(options, limits.signal).deadline, deadline) });
    const written = write.run(() => attempt(next()), { ...limits, deadline });
    return await written.catch((error) => Promise.reject(keepUnknown(error, options.idempotencyKey)));
  }

  /** Starts a watch on a shared stream. `check` may turn its first message into a refusal. */
  watch(
    request: WatchRequest,
    options: CallOptions,
    signal: AbortSignal,
    check: (first: WatchMessage) => void,
    resumes: boolean,
  ): Promise<WatchCall> {
    const limits = this.#limits(options, signal);
    return this.#withTokens(isRange(request) ? Store.method.watch : Watch.method.watch, limits, async (headers) => {
      const sent = { ...headers, ...NEEDS_LEADER };
      const send = (member: Member) => this.#watchesAt(member).open(request, sent, limits, resumes);
      const watch = await this.router.send({ ...limits, name: "Watch", kind: "read", send });
      try {
        check(watch.peek());
        return watch;
      } catch (error) {
        watch.close();
        throw error;
      }
    });
  }

  /** The timeout applies to each answer. After the first one, the call stays at its member. */
  async *stream<M extends DescMethod>(method: M, input: Input<M>, options: CallOptions): AsyncGenerator<Output<M>> {
    using scope = this.scope(options);
    const limits = this.#limits(options, scope.signal);
    const { first, rest } = await this.#withTokens(method, limits, (headers) => {
      const request = { ...encode(method, input), headers: { ...headers, ...NEEDS_LEADER } };
      const send = async (member: Member) => {
        const rest = member.stream(request, limits, options.timeoutMillis ?? this.timeoutMillis);
        return { first: await rest.next(), rest };
      };
      return this.router.send({ ...limits, name: method.name, kind: "read", send });
    });
    if (!first.done) yield first.value;
    yield* rest;
  }

  async sharded(options: CallOptions): Promise<boolean> {
    const { router } = this;
    if (router.members[0]?.sharded === undefined) {
      using scope = this.scope(options);
      router.members = router.withFirst(await router.find(router.members, this.#limits(options, scope.signal)));
    }
    return Boolean(router.members[0]?.sharded);
  }

  #watchesAt(member: Member): SharedWatches {
    const watches = this.#watches.get(member) ?? new SharedWatches(this.router, member, this.life.signal);
    this.#watches.set(member, watches);
    return watches;
  }

  #limits({ timeoutMillis = this.timeoutMillis }: CallOptions, signal: AbortSignal): Limits {
    return { deadline: performance.now() + positive("timeoutMillis", timeoutMillis), signal };
  }

  #unary<A>(
    kind: CallKind,
    name: string,
    request: Request<A>,
    limits: Limits,
    { first, shard }: Target = {},
    write?: KeyedWrite,
  ): Promise<Exchange<A>> {
    const headers = kind === "local read" ? request.headers : { ...request.headers, ...NEEDS_LEADER };
    const send = (member: Member) => {
      const call = async (more: Headers) => {
        let history = "";
        let leader: bigint | undefined;
        const sent = { ...request, headers: { ...headers, ...more } };
        const unary = (request: Request<A>) =>
          member.unary(request, limits.deadline - performance.now(), limits.signal, (received) => {
            history = historyOf(received);
            leader = idIn(received, "concord-leader");
          });
        const answer = await (write ? write.send(sent, unary) : unary(sent));
        return { answer, history, leader };
      };
      return shard && member === first ? this.#shards.send(member, shard, call) : call({});
    };
    return this.router.hedge({ ...limits, name, kind, write, first, send });
  }

  /** A member that refuses a token has not executed the call. So even a write is repeated after a login. */
  async #withTokens<T>(
    method: DescMethod,
    limits: Limits,
    call: (headers: Headers) => Promise<T>,
    keyspace = this.keyspace,
  ): Promise<T> {
    const [service, userOf] = [
      method.parent.typeName,
      (name: string) => this.#others.find((each) => each.keyspace === name),
    ];
    // A lease belongs to the keyspace of its keys. A sharded one has the users of `default`.
    const foreign = service === Lease.typeName && keyspace !== this.keyspace && (userOf(keyspace) ?? userOf("default"));
    const own = foreign ? [foreign] : this.#own;
    const logins = service === Store.typeName ? [...this.#others, ...own] : own;
    const headerOf = (login: Login) => (own.includes(login) ? "token" : `concord-token-${login.keyspace}`);
    for (let attempt = 1; ; attempt++) {
      const headers = { ...this.#headers };
      for (const login of logins) headers[headerOf(login)] = login.token ?? (await this.#awaitLogin(login, limits));
      try {
        return await call(headers);
      } catch (error) {
        // To a watch, etcd 3.4 reports an expired token as a missing permission.
        const doubtful = attempt === 1 && method === Watch.method.watch && isNamed(error, "PERMISSION_DENIED");
        const anonymous = !headers.token && isNamed(error, "KEYSPACE_CLOSED");
        if (attempt >= MAX_LOGINS * logins.length || !(doubtful || anonymous || refusesToken(error))) throw error;
        const login = logins.find((each) => each.keyspace === keyspaceOf((error as RejectedError).reason)) ?? own[0];
        if (login && login.token === headers[headerOf(login)]) login.token = undefined;
      }
    }
  }

  /**
   * Concurrent calls share one login, so the signal of none of them ends it. A password function may never return, so
   * a new login begins after the deadline of the first call.
   */
  async #awaitLogin(login: Login, { deadline, signal }: Limits): Promise<string> {
    do {
      if (!login.pending || performance.now() >= login.pending.deadline) {
        const token: Promise<string> = this.#logIn(login).finally(() => {
          if (login.pending?.token === token) login.pending = undefined;
        });
        login.pending = { token, deadline };
      }
      const { token, deadline: end } = login.pending;
      if (await settles(token, Math.min(end, deadline) - performance.now(), signal)) return token;
    } while (performance.now() < deadline);
    throw new OverdueError(
      `the login of ${login.user} did not end in time: check the members and the password function`,
    );
  }

  async #logIn(login: Login): Promise<string> {
    const password = typeof login.password === "string" ? login.password : await login.password();
    using scope = this.scope({});
    const headers = { "concord-keyspace": login.keyspace };
    const request = { ...encode(Auth.method.authenticate, { name: login.user, password }), headers };
    try {
      login.token = (await this.#unary("read", "Authenticate", request, this.#limits({}, scope.signal))).answer.token;
    } catch (error) {
      if (!isNamed(error, "AUTH_NOT_ENABLED")) throw error;
      login.token = "";
    }
    return login.token;
  }
}

export function refusesToken(error: unknown): boolean {
  return isNamed(error, "INVALID_AUTH_TOKEN", "AUTH_REVISION_OLD", "USER_EMPTY");
}

function encode<M extends DescMethod>(method: M, input: Input<M>): Omit<Request<Output<M>>, "headers"> {
  checkTexts(input);
  return {
    path: pathOf(method),
    body: toBuffer(toBinary<M["input"]>(method.input, create<M["input"]>(method.input, input))),
    decode: (answer) => fromBinary<M["output"]>(method.output, answer),
  };
}
