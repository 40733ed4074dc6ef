// The load program of bench/breadth, whose features.py describes its input.
import { equal } from "node:assert/strict";
import { createInterface } from "node:readline";

const value = Buffer.alloc(200);
const idle = [];
const keys = (prefix, size) => Array.from({ length: size }, (_, n) => `${prefix}/${n}`);

async function ours(endpoints, keyspace) {
  const { Client, missing, prefix } = await import("@concordkv/client");
  const client = new Client({ endpoints, keyspace: keyspace === "default" ? undefined : keyspace });
  const expect = async (size, items) => equal((await Array.fromAsync(items)).length, size);
  return {
    close: () => client.close(),
    put: (size) => client.put(`value/${size}`, Buffer.alloc(size)),
    get: (size) => client.get(`value/${size}`),
    scan: (size) => expect(size, client.scan(prefix(`scan/${size}/`))),
    delete: (_, number) => client.delete(prefix(`delete/${number}/`)),
    txn(size) {
      const puts = keys("txn/{t}", size).map((put) => ({ put, value }));
      return client.batch(puts, { when: [missing("txn/{t}/absent")] });
    },
    transaction: (size) =>
      client.transact(async (tx) => {
        for (const key of keys("account", size)) {
          await tx.get(key);
          tx.put(key, value);
        }
      }),
    add(size) {
      if (size === 1) return client.add("counter/0", 1);
      return client.transact((tx) => keys("counter", size).map((key) => tx.add(key, 1)));
    },
    async watch(size, count) {
      using watch = await client.watch(`value/${size}`);
      console.log("ready");
      for (let left = count; left > 0;) left -= (await watch.read()).length;
    },
    idle: async () => idle.push(await client.watch(`idle/${idle.length}`)),
    async lease(size) {
      await using lease = await client.lease({ ttlSeconds: 60 });
      for (const key of keys("leased", size)) await client.put(key, value, { lease: lease.id });
    },
    lock: async () => (await client.lock("lock/{t}")).close(),
    search: async (limit) =>
      equal((await client.index("documents").search({ text: "common", limit })).hits.length, limit),
    append: (length) =>
      client.series.append(Array.from({ length }, (_, n) => ({ name: "load", labels: { host: `${n}` }, value: 1.5 }))),
    series: (size) => expect(size, client.series.range(`stored{points="${size}"}`)),
  };
}

async function usual(hosts) {
  const { Etcd3 } = await import("etcd3");
  const client = new Etcd3({ hosts });
  return {
    close: () => client.close(),
    put: (size) => client.put(`value/${size}`).value(Buffer.alloc(size)).exec(),
    get: (size) => client.get(`value/${size}`).buffer(),
    scan: async (size) => equal((await client.getAll().prefix(`scan/${size}/`).exec()).kvs.length, size),
    delete: (_, number) => client.delete().prefix(`delete/${number}/`).exec(),
    txn(size) {
      const puts = keys("txn/{t}", size).map((key) => client.put(key).value(value));
      return client
        .if("txn/{t}/absent", "Version", "==", 0)
        .then(...puts)
        .commit();
    },
    // With its default isolation, etcd3 reports conflicts although it is the only writer. 2 means repeatable reads.
    transaction: (size) =>
      client.stm({ isolation: 2 }).transact(async (tx) => {
        for (const key of keys("account", size)) {
          await tx.get(key).buffer();
          await tx.put(key).value(value);
        }
      }),
    async watch(size, count) {
      const watch = await client.watch().key(`value/${size}`).create();
      console.log("ready");
      let left = count;
      await new Promise((resolve) => watch.on("put", () => --left === 0 && resolve()));
      await watch.cancel();
    },
    idle: async () => idle.push(await client.watch().key(`idle/${idle.length}`).create()),
    async lease(size) {
      const lease = client.lease(60);
      for (const key of keys("leased", size)) await lease.put(key).value(value).exec();
      await lease.revoke();
    },
    lock: async () => (await client.lock("lock/{t}").acquire()).release(),
  };
}

let loads;
for await (const line of createInterface(process.stdin)) {
  const [name, first, second] = line.split(" ");
  const [count, size] = [Number(first), Number(second)];
  if (name === "use") {
    loads?.close();
    loads = await (process.argv[2] === "ours" ? ours : usual)(first, second);
  } else if (name === "watch") await loads.watch(size, count);
  else for (let number = 0; number < count; number++) await loads[name]?.(size, number);
  console.log(name === "use" || name in loads ? "done" : "none");
}
process.exit();
