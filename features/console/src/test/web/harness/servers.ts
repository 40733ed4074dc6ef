// Real servers of this checkout, on free ports of 127.0.0.1.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import {
  decodeResponse,
  encodeRequest,
  type Method,
  type RequestOf,
  type ResponseOf,
} from "../../../main/web/api/codec";
import { pathOf } from "../../../main/web/api/paths";
import { utf8 } from "../../../main/web/formats";

export const CHECKOUT = fileURLToPath(new URL("../../../../../../", import.meta.url));
const CONCORD = join(CHECKOUT, "bin/concord");
const START_MILLIS = 180_000;

/** Below the ports that the system gives to outgoing connections, so a port stays free while its member is dead. */
const [FIRST_PORT, LAST_PORT] = (process.env.CONSOLE_TEST_PORTS ?? "12000-19999").split("-").map(Number);

/** Settings of the user must not reach the servers and commands of a test. */
export const ENVIRONMENT = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(CONCORD|ETCD|ETCDCTL)_/.test(name))),
  CONCORD_JAVA_OPTS: "-Xmx512m -XX:TieredStopAtLevel=1",
};

const running = new Set<ChildProcess>();
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

let nextPort = Math.floor(Math.random() * (LAST_PORT - FIRST_PORT));

export async function freePort(): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + (nextPort++ % (LAST_PORT - FIRST_PORT + 1));
    const probe = createServer();
    const free = await new Promise((resolve) =>
      probe.once("error", () => resolve(false)).listen(port, "127.0.0.1", () => probe.close(() => resolve(true))),
    );
    if (free) return port;
  }
}

/** The first of `count` free ports in a row. */
export async function freePorts(count: number): Promise<number> {
  const ports: number[] = [];
  while (ports.length < count || ports[0] + count - 1 !== ports.at(-1)) {
    if (ports.push(await freePort()) > count) ports.shift();
  }
  return ports[0];
}

export interface Caller {
  keyspace?: string;
  token?: string;
}

const bytes = (text: string | Uint8Array) => (typeof text === "string" ? utf8(text) : text);

export class Server {
  readonly name: string;
  /** `http://127.0.0.1:PORT` */
  readonly url: string;
  readonly directory = mkdtempSync(join(tmpdir(), "concordkv-console-"));
  private readonly flags: string[];
  private process?: ChildProcess;

  constructor(name: string, url: string, flags: string[]) {
    this.name = name;
    this.url = url;
    this.flags = [
      `--name=${name}`,
      "--data-dir=data",
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      ...flags,
    ];
  }

  /** The address of a view: `node.page("keys?key=a")`. */
  page(view = ""): string {
    return `${this.url}/console/#/${view}`;
  }

  /** Starts the process unless it runs, and waits until it serves with a quorum. */
  async start(): Promise<void> {
    const log = join(this.directory, "server.log");
    if (!this.process) {
      const output = openSync(log, "a");
      this.process = spawn(CONCORD, ["server", ...this.flags], {
        cwd: this.directory,
        env: ENVIRONMENT,
        stdio: ["ignore", output, output],
      });
      closeSync(output);
      running.add(this.process);
    }
    for (const end = Date.now() + START_MILLIS; Date.now() < end && this.process.exitCode === null; await pause(100)) {
      const answer = await fetch(`${this.url}/readyz`, { signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
      if (answer?.ok) return;
    }
    throw new Error(`${this.name} did not start:\n${readFileSync(log, "utf8").slice(-3000)}`);
  }

  /** `kill -9`. The data stays for `start`. */
  async kill(): Promise<void> {
    const child = this.process;
    if (!child) return;
    this.process = undefined;
    if (child.kill("SIGKILL")) await once(child, "exit");
    running.delete(child);
  }

  async remove(): Promise<void> {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  async call<M extends Method>(
    method: M,
    request: RequestOf<M>,
    { keyspace, token }: Caller = {},
  ): Promise<ResponseOf<M>> {
    const headers = {
      ...(keyspace && { "Grpc-Metadata-Concord-Keyspace": keyspace }),
      ...(token && { Authorization: token }),
    };
    const answer = await fetch(this.url + pathOf(method), { method: "POST", headers, body: encodeRequest(request) });
    if (!answer.ok) throw new Error(`${method} failed: ${await answer.text()}`);
    return decodeResponse(method, await answer.json());
  }

  put(key: string | Uint8Array, value: string | Uint8Array, caller?: Caller) {
    return this.call("KV/Put", { key: bytes(key), value: bytes(value) }, caller);
  }

  async get(key: string | Uint8Array, caller?: Caller) {
    return (await this.call("KV/Range", { key: bytes(key) }, caller)).kvs.at(0);
  }

  /** Runs a command of `concord` against this member, and returns its output. It starts a JVM, so prefer `call`. */
  async concord(...words: string[]): Promise<string> {
    const options = [`--endpoints=${this.url}`, "--command-timeout=60s"];
    return (await promisify(execFile)(CONCORD, [...options, ...words], { env: ENVIRONMENT })).stdout;
  }

  /** Creates the user `root`, enables authentication, and returns a token of that user. */
  async enableAuth(password: string, keyspace?: string): Promise<string> {
    await this.call("Auth/UserAdd", { name: "root", password }, { keyspace });
    await this.call("Auth/RoleAdd", { name: "root" }, { keyspace });
    await this.call("Auth/UserGrantRole", { user: "root", role: "root" }, { keyspace });
    await this.call("Auth/AuthEnable", {}, { keyspace });
    return (await this.call("Auth/Authenticate", { name: "root", password }, { keyspace })).token;
  }
}

export class Cluster {
  /** `n1`, `n2`, ... */
  readonly members: Server[];

  private constructor(members: Server[]) {
    this.members = members;
  }

  /** Prepares the members without starting them. */
  static async of(size: number, flags: string[] = []): Promise<Cluster> {
    const plans = [];
    for (let i = 1; i <= size; i++) {
      plans.push({
        name: `n${i}`,
        client: `http://127.0.0.1:${await freePort()}`,
        peer: `http://127.0.0.1:${await freePort()}`,
      });
    }
    const common = [
      `--initial-cluster=${plans.map(({ name, peer }) => `${name}=${peer}`)}`,
      "--bcrypt-cost=4",
      ...flags,
    ];
    return new Cluster(
      plans.map(
        ({ name, client, peer }) =>
          new Server(name, client, [`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, ...common]),
      ),
    );
  }

  /** Starts the members that do not run, and waits until all serve. */
  async start(): Promise<void> {
    await Promise.all(this.members.map((member) => member.start()));
  }

  /** Waits for a member that leads the keyspace `default`. */
  async leader(): Promise<Server> {
    for (const end = Date.now() + START_MILLIS; Date.now() < end; await pause(100)) {
      for (const member of this.members) {
        const status = await member.call("Maintenance/Status", {}).catch(() => undefined);
        if (status && status.leader === status.header?.member_id) return member;
      }
    }
    throw new Error("the cluster has no leader");
  }

  async remove(): Promise<void> {
    await Promise.all(this.members.map((member) => member.remove()));
  }
}
