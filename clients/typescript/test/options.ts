import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { test } from "node:test";
import { ALL_KEYS, Client, query } from "@concordkv/client";
import { Auth } from "@concordkv/client/proto/etcd/rpc";
import { client, endpoints, freeAddresses, open, secure } from "./servers.js";

test("endpoints may have blanks, capitals and a slash", async () => {
  using client = open({ endpoints: ` ${endpoints[0]?.toUpperCase()}/,,\r\n` });
  assert.equal(await client.get("nothing"), undefined);
});

test("bad options are named", () => {
  for (const endpoints of ["", "ftp://a", "a:0", "a:99999", "a:x", ":1", "'a'", "unix://"]) {
    assert.throws(() => open({ endpoints }), /endpoint/);
  }
  // @ts-expect-error
  assert.throws(() => open({ hosts: "a" }), /no option hosts/);
  assert.throws(() => open({ user: "app" }), /both user and password/);
  assert.throws(() => open({ keyspace: "Team A" }), /lower-case/);
  assert.throws(() => open({ tls: { ca: "ca.pem" } }), /contents of PEM files/);
});

test("the variables select the cluster and the keyspace, and must not be empty", (t) => {
  t.mock.property(process, "env", { CONCORD_KEYSPACE: "Team A", CONCORD_ENDPOINTS: "" });
  assert.throws(() => new Client({ endpoints: "a" }), /Team A/);
  assert.throws(() => new Client({ keyspace: "a" }), /no endpoints/);
  process.env.CONCORD_KEYSPACE = "";
  assert.throws(() => new Client({ endpoints: "a" }), /CONCORD_KEYSPACE is empty/);
});

test("each call names its options after an unknown one", async () => {
  const bad = { ttl: 1 } as never;
  const [index, { series }, method] = [client.index("none"), client, Auth.method.userList];
  using watch = await client.watch("key");
  await using lock = await client.lock("options");
  for (const call of [
    () => client.get("key", bad),
    () => client.put("key", "", bad),
    () => client.add("key", 1, bad),
    () => client.transact((tx) => tx.add("key", 1, bad)),
    () => client.delete("key", bad),
    () => client.count("key", bad),
    () => client.range("key", bad),
    () => client.scan(ALL_KEYS, bad).next(),
    () => client.batch([], bad),
    () => client.batch([{ put: "key", value: "", ttl: 1 } as never]),
    () => client.transact(() => {}, bad),
    () => client.transact((tx) => tx.put("key", "", bad)),
    () => client.transactAcross(() => {}, bad),
    () => client.watch("key", bad),
    () => watch.read(bad),
    () => client.localCopy(ALL_KEYS, bad),
    () => client.lease(bad),
    () => client.lock("key", bad),
    () => client.tryLock("key", bad),
    () => client.campaign("key", "", bad),
    () => lock.proclaim("", bad),
    () => client.leader("key", bad),
    () => client.observe("key", bad).next(),
    () => client.createKeyspace("key", bad),
    () => client.createSeriesKeyspace("key", bad),
    () => client.keyspaces(bad),
    () => client.dropKeyspace("key", bad),
    () => client.call(method, {}, bad),
    () => client.stream(method, {}, bad).next(),
    () => index.create({}, bad),
    () => index.status(bad),
    () => index.drop(bad),
    () => index.search(bad),
    () => index.scan(bad).next(),
    () => index.aggregate({}, bad),
    async () => query.inRange("field", bad),
    () => series.append([], bad),
    () => series.range("key", bad).next(),
    () => series.list("key", bad).next(),
    () => series.delete("key", bad),
  ]) {
    await assert.rejects(call, /^TypeError: there is no option ttl: give an object with \w+/, String(call));
  }
  await assert.rejects(client.put("key", "", 5 as never), /no options: give an object with lease, ttlSeconds/);
});

test("a proxy gets its password, and passes TLS on", async () => {
  const [port, requests] = [Number(new URL(secure.endpoints).port), new Set<string>()];
  const server = createServer().on("connect", ({ url, headers }, near) => {
    requests.add(`${url} ${atob(headers["proxy-authorization"]?.slice("Basic ".length) ?? "")}`);
    const far = connect(port, "127.0.0.1");
    near.write("HTTP/1.1 200 OK\r\n\r\n");
    near.on("error", () => far.destroy()).pipe(far);
    far.on("error", () => near.destroy()).pipe(near);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  using client = open({ ...secure, proxy: ` HTTP://ann:a%2Fb@127.0.0.1:${(server.address() as AddressInfo).port}/ ` });
  assert.equal(await client.get("nothing"), undefined);
  assert.deepEqual([...requests], [`127.0.0.1:${port} ann:a/b`]);
});

test("no error shows the password of a proxy", async () => {
  const [dead] = await freeAddresses(1);
  const hidden = (error: Error) => error.message.includes("proxy") && !error.message.includes("hush");
  using client = open({ proxy: `ann:hush@${dead}` });
  await assert.rejects(client.get("key"), hidden);
  for (const proxy of [`socks5://ann:hush@${dead}`, `http://localhost:1/hush@${dead}`]) {
    assert.throws(() => open({ proxy }), hidden);
  }
});

test("a refused token causes one new login", async () => {
  const passwords = Array(3).fill("secret");
  using client = open({ ...secure, password: async () => passwords.pop() });
  const endTokens = () => client.call(Auth.method.userChangePassword, { name: "app", password: "secret" });
  await endTokens();
  const [revision] = await Promise.all([client.put("login", "1"), client.get("login")]);
  await endTokens();
  using watch = await client.watch("login", { after: revision - 1n });
  assert.equal((await watch.read())[0]?.pair.version, 1n);
  assert.deepEqual(passwords, []);
});

test("a wrong password, host name or authority fails", async () => {
  using wrong = open({ ...secure, password: "x" });
  await assert.rejects(wrong.get("key"), /RejectedError.*password/);
  using misnamed = open({ ...secure, endpoints: secure.endpoints.replace("127.0.0.1", "localhost") });
  await assert.rejects(misnamed.get("key"), /does not match/);
  using distrusting = open({ ...secure, tls: undefined });
  await assert.rejects(distrusting.get("key"), /UnreachableError.*certificate/);
});
