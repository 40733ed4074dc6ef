// The load program of bench/clients.py, which describes its input and installs its packages.
import { createInterface } from "node:readline";
import { Client } from "@concordkv/client";

const [kind, endpoint] = process.argv.slice(2);
const value = Buffer.alloc(256);
const idle = [];

function ours() {
  const client = new Client({ endpoints: endpoint });
  return {
    put: () => client.put("bench", value),
    get: () => client.get("bench"),
    idle: async () => idle.push(await client.watch(`idle/${idle.length}`)),
    async watch(count) {
      const watch = await client.watch("bench");
      console.log("ready");
      for (let left = count; left > 0;) left -= (await watch.read()).length;
      watch.close();
    },
  };
}

async function usual() {
  const { Etcd3 } = await import("etcd3");
  const client = new Etcd3({ hosts: endpoint });
  return {
    put: () => client.put("bench").value(value).exec(),
    get: () => client.get("bench").buffer(),
    async watch(count) {
      const watch = await client.watch().key("bench").create();
      console.log("ready");
      let left = count;
      await new Promise((resolve) => watch.on("put", () => --left === 0 && resolve()));
      await watch.cancel();
    },
  };
}

const calls = kind === "ours" ? ours() : await usual();
for await (const line of createInterface(process.stdin)) {
  const [load, count] = line.split(" ");
  if (load === "watch") await calls.watch(Number(count));
  else for (let left = Number(count); left > 0; left--) await calls[load]();
  console.log("done");
}
