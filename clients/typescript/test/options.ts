import assert from "node:assert/strict";
import { test } from "node:test";
import { Auth } from "@concordkv/client/proto/etcd/rpc";
import { endpoints, open, secure } from "./servers.js";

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
