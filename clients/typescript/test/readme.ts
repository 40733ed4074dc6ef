import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { directory, endpoints, otherServer, root, secure } from "./servers.js";

test("the examples compile, print their comments, and end", async () => {
  const build = join(root, "clients/typescript/build");
  const page = readFileSync(join(build, "../README.md"), "utf8");
  const program = [...(otherServer ? page.slice(0, page.indexOf("## Keyspaces")) : page).matchAll(/```ts\n(.*?)```/gs)]
    .map((match) => match[1])
    .join("\n")
    .replace('"127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379"', `"${endpoints}", timeoutMillis: 60_000`)
    .replace("https://10.0.0.1:2379", secure.endpoints);
  assert.doesNotMatch(program, /:2379\b/);
  writeFileSync(join(build, "examples.mts"), program);
  copyFileSync(join(root, "examples/failover/counter.mts"), join(build, "counter.mts"));

  const run = promisify(execFile);
  const flags = "--ignoreConfig --strict --module nodenext --target es2023 examples.mts counter.mts";
  await run(join(build, "../node_modules/.bin/tsc"), flags.split(" "), { cwd: build });
  const env = { ...process.env, CONCORD_ENDPOINTS: endpoints.join(), FORCE_COLOR: "0" };
  const { stdout, stderr } = await run(process.execPath, [join(build, "examples.mjs")], { cwd: directory, env });
  const expected = [...program.matchAll(/console\.log.*; \/\/ (.*\n)/g)].map((match) => match[1]).join("");
  assert.deepEqual([stdout, stderr], [expected, ""]);
});
