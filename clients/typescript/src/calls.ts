import {
  create,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { OverdueError, RejectedError, says } from "./errors.js";
import { toBuffer } from "./keys.js";
import { Generations, type Headers, Member, NEEDS_LEADER, type Request, type Stream } from "./member.js";
import { type CallOptions, type ClientOptions, checkOptions, loadTls, parseEndpoints, type User } from "./options.js";
import { Store } from "./proto/concord/store_pb.js";
import { Auth } from "./proto/etcd/rpc_pb.js";
import { type CallKind, type Limits, Router } from "./router.js";
import { positive, Scope, settles } from "./waiting.js";

const MAX_LOGINS = 3;

export type Input<M extends DescMethod> = MessageInitShape<M["input"]>;
export type Output<M extends DescMethod> = MessageShape<M["output"]>;

interface Login extends User {
  keyspace: string;
  header: string;
  /** Empty while the keyspace has no authentication. */
  token?: string;
  pending?: Promise<string>;
}

/** Adds the keyspace, the tokens and the time limit to calls. */
export class Calls {
  readonly keyspace: string;
  readonly router: Router;
  /** It is aborted when the client is closed. */
  readonly life = new Scope();
  readonly #timeoutMillis: number;
  readonly #headers: Headers;
  readonly #own: Login[];
  readonly #others: Login[];

  constructor(options: ClientOptions) {
    checkOptions(options);
    const { keyspace = "", user, password, token = "", keyspaceUsers = {} } = options;
    const selection = { "concord-keyspace": keyspace };
    const tls = loadTls(options.tls);
    this.keyspace = keyspace;
    this.#timeoutMillis = positive("timeoutMillis", options.timeoutMillis ?? 5000);
    const generations = new Generations();
    this.router = new Router(
      parseEndpoints(options).map((each) => new Member(each, tls, selection, this.life.signal, generations)),
    );
    this.#headers = { ...selection, token: token.trim() };
    this.#own = user && password ? [{ keyspace, header: "token", user, password }] : [];
    this.#others = Object.entries(keyspaceUsers).map(([name, each]) => ({
      ...each,
      keyspace: name,
      header: `concord-token-${name}`,
    }));
  }

  /** Returns a scope that ends with the client and with the signal of the caller. */
  scope(options: CallOptions): Scope {
    return new Scope(this.life.signal, options.signal);
  }

  async send<M extends DescMethod>(
    kind: CallKind,
    method: M,
    input: Input<M>,
    options: CallOptions,
  ): Promise<Output<M>> {
    using scope = this.scope(options);
    const limits = this.#limits(options, scope.signal);
    const request = encode(method, input); // at once, since the caller may reuse its buffers
    return await this.#withTokens(method, limits, (headers) =>
      this.#unary(kind, method.name, { ...request, headers }, limits),
    );
  }

  /** Opens a stream that ends with `signal`. `check` may turn its first answer into a refusal. */
  open<M extends DescMethod>(
    method: M,
    input: Input<M>,
    options: CallOptions,
    signal: AbortSignal,
    check?: (first: Output<M>) => void,
  ): Promise<Stream<Output<M>>> {
    const limits = this.#limits(options, signal);
    return this.#withTokens(method, limits, async (headers) => {
      const request = { ...encode(method, input), headers: { ...headers, ...NEEDS_LEADER } };
      const send = (member: Member, millis: number) => member.stream(request, millis, signal);
      const stream = await this.router.send({ ...limits, name: method.name, kind: "read", send });
      try {
        const first = await stream.next;
        if (first) check?.(first);
        return stream;
      } catch (error) {
        stream.close();
        throw error;
      }
    });
  }

  /** The timeout applies to each answer. After the first one, the call stays at its member. */
  async *stream<M extends DescMethod>(method: M, input: Input<M>, options: CallOptions): AsyncGenerator<Output<M>> {
    using scope = this.scope(options);
    const stream = await this.open(method, input, options, scope.signal);
    while (await stream.ready(options.timeoutMillis ?? this.#timeoutMillis, scope.signal)) {
      const answer = await stream.take();
      if (!answer) return;
      yield answer;
    }
    throw new OverdueError(`${method.name} at ${stream.member.endpoint.text} was not continued in time`);
  }

  async sharded(options: CallOptions): Promise<boolean> {
    const { router } = this;
    if (router.members[0]?.sharded === undefined) {
      using scope = this.scope(options);
      router.members = router.withFirst(await router.find(router.members, this.#limits(options, scope.signal)));
    }
    return Boolean(router.members[0]?.sharded);
  }

  #limits({ timeoutMillis = this.#timeoutMillis }: CallOptions, signal: AbortSignal): Limits {
    return { deadline: performance.now() + positive("timeoutMillis", timeoutMillis), signal };
  }

  #unary<A>(kind: CallKind, name: string, request: Request<A>, limits: Limits): Promise<A> {
    const sent = kind === "local read" ? request : { ...request, headers: { ...request.headers, ...NEEDS_LEADER } };
    return this.router.hedge({ ...limits, name, kind, send: (member, ...rest) => member.unary(sent, ...rest) });
  }

  /** A member that refuses a token has not executed the call. So even a write is repeated after a login. */
  async #withTokens<T>(method: DescMethod, limits: Limits, call: (headers: Headers) => Promise<T>): Promise<T> {
    const logins = method.parent.typeName === Store.typeName ? [...this.#others, ...this.#own] : this.#own;
    for (let attempt = 1; ; attempt++) {
      const headers = { ...this.#headers };
      for (const login of logins) headers[login.header] = login.token ?? (await this.#awaitLogin(login, limits));
      try {
        return await call(headers);
      } catch (error) {
        if (attempt >= MAX_LOGINS * logins.length || !refusesToken(error)) throw error;
        const login = logins.find((each) => says(error, `keyspace ${each.keyspace}: `)) ?? this.#own[0];
        if (login && login.token === headers[login.header]) login.token = undefined;
      }
    }
  }

  /** Concurrent calls share one login, so the signal of none of them ends it. */
  async #awaitLogin(login: Login, limits: Limits): Promise<string> {
    login.pending ??= this.#logIn(login).finally(() => {
      login.pending = undefined;
    });
    const { pending } = login;
    if (await settles(pending, limits.deadline - performance.now(), limits.signal)) return pending;
    throw new OverdueError(`the login of ${login.user} was not answered in time`);
  }

  async #logIn(login: Login): Promise<string> {
    using scope = this.scope({});
    const password = typeof login.password === "string" ? login.password : await login.password();
    const headers = { "concord-keyspace": login.keyspace };
    const request = { ...encode(Auth.method.authenticate, { name: login.user, password }), headers };
    try {
      login.token = (await this.#unary("read", "Authenticate", request, this.#limits({}, scope.signal))).token;
    } catch (error) {
      if (!says(error, "etcdserver: authentication is not enabled")) throw error;
      login.token = "";
    }
    return login.token;
  }
}

export function refusesToken(error: unknown): boolean {
  const texts = /etcdserver: (invalid auth token|revision of auth store is old|user name is empty)$/;
  return error instanceof RejectedError && texts.test(error.reason);
}

function encode<M extends DescMethod>(method: M, input: Input<M>): Omit<Request<Output<M>>, "headers"> {
  return {
    path: `/${method.parent.typeName}/${method.name}`,
    body: toBuffer(toBinary<M["input"]>(method.input, create<M["input"]>(method.input, input))),
    decode: (answer) => fromBinary<M["output"]>(method.output, answer),
  };
}
