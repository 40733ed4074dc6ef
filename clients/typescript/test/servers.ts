// Real servers on loopback, and a relay that breaks their connections.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Client, type ClientOptions } from "@concordkv/client";
import { Auth } from "@concordkv/client/proto/etcd/rpc";

export const root = fileURLToPath(new URL("../../..", import.meta.url));
export const otherServer = process.env.CONCORD_TEST_SERVER;
export const onlyConcordKv = { skip: Boolean(otherServer) };
export const directory = mkdtempSync(join(tmpdir(), "concord-node-"));
process.on("exit", () => rmSync(directory, { recursive: true, maxRetries: 5 }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
void setTimeout(600_000, undefined, { ref: false }).then(() => {
  console.error("the tests have not ended within 10 minutes");
  process.exit(1);
});

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Leaves each port in TIME_WAIT. A server can bind it, but the kernel gives it to no other socket. */
export async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer((socket) => socket.end().resume()));
  const addresses = await Promise.all(servers.map(listen));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(ports.map((port) => once(connect(port, "127.0.0.1").resume(), "close")));
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return addresses;
}

async function start(names: string[], tls?: ClientOptions["tls"], more: string[] = []) {
  const addresses = await freeAddresses(2 * names.length);
  const members = names.map((name, i) => `${name}=http://${addresses[2 * i]}`);
  const env = { CONCORD_JAVA_OPTS: "-Xmx256m -XX:TieredStopAtLevel=1", ...process.env };
  const nodes = names.map(async (name, i) => {
    const [peer, endpoint] = [`http://${addresses[2 * i]}`, `${tls ? "https" : "http"}://${addresses[2 * i + 1]}`];
    const flags = [`--name=${name}`, `--data-dir=${name}`, `--initial-cluster=${members}`, ...more];
    flags.push(`--listen-client-urls=${endpoint}`, `--advertise-client-urls=${endpoint}`);
    flags.push(`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`);
    const log = join(directory, `${name}.log`);
    const program = otherServer || join(root, "bin/etcd");
    const child = spawn(program, flags, { cwd: directory, env, stdio: ["ignore", "ignore", openSync(log, "w")] });
    process.prependListener("exit", () => child.kill("SIGKILL"));
    child.unref();
    using client = new Client({ endpoints: endpoint, tls });
    while (await client.get("ready").catch(() => setTimeout(100, true))) {
      if (child.exitCode !== null) throw new Error(readFileSync(log, "utf8"));
    }
    return endpoint;
  });
  return Promise.all(nodes);
}

/** Returns the options for a server with TLS. Its users `root` and `app` have all rights. */
async function startSecure() {
  execFileSync(join(root, "clients/make-certificates.sh"), [directory], { stdio: "pipe" });
  const [ca, cert, key] = ["ca.pem", "client.pem", "client.key"].map((name) => readFileSync(join(directory, name)));
  const flags =
    "--cert-file=server.pem --key-file=server.key --trusted-ca-file=ca.pem --client-cert-auth --bcrypt-cost=4";
  const [endpoint] = await start(["secure"], { ca, cert, key }, flags.split(" "));
  const options = { endpoints: String(endpoint), tls: { ca, cert, key }, user: "app", password: "secret" };
  using client = open(options);
  await client.call(Auth.method.roleAdd, { name: "root" });
  for (const user of ["root", "app"]) {
    await client.call(Auth.method.userAdd, { name: user, password: "secret" });
    await client.call(Auth.method.userGrantRole, { user, role: "root" });
  }
  await client.call(Auth.method.authEnable, {});
  return options;
}

export const endpoints = await start(["n0", "n1", "n2"]);
export const secure = await startSecure();
export const client = open();

/** Returns a client with time for a busy machine. */
export function open(options: ClientOptions = {}): Client {
  return new Client({ endpoints, timeoutMillis: 60_000, ...options });
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

export async function relayTo(node: number) {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(Number(endpoints[node]?.split(":")[2]), "127.0.0.1");
    for (const socket of [near, far]) sockets.push(socket.on("error", () => {}));
    far.on("data", (data) => relay.silent || near.write(data));
    near.on("data", (data) => {
      relay.silent ||= relay.silenceAt !== "" && data.includes(relay.silenceAt);
      far.write(data);
    });
  });
  const endpoint: string = await listen(server);
  const relay = {
    endpoint,
    /** Whether the answers of the server are dropped. */
    silent: false,
    /** A request with this text passes, and then the relay is silent. */
    silenceAt: "",
    /** Ends the present connections. New ones work. */
    cut() {
      for (const socket of sockets.splice(0)) socket.destroy();
      [relay.silent, relay.silenceAt] = [false, ""];
    },
    [Symbol.dispose]() {
      server.close();
      relay.cut();
    },
  };
  return relay;
}
