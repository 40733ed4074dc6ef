// The packed package in a project of its own, with the usual tools of CommonJS.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { promisify } from "node:util";
import { directory, endpoints, onlyConcordKv, root } from "./servers.js";

const TOOLS = "jest@30.5.2 typescript@5.9.3 @types/node@26.6.13";
const project = join(directory, "project");
const options = JSON.stringify({ endpoints, timeoutMillis: 60_000 });
const PROGRAM = `
  import { create } from "@bufbuild/protobuf";
  import { Client, prefix } from "@concordkv/client";
  import { KV, PutRequestSchema } from "@concordkv/client/proto/etcd/rpc";

  async function main(): Promise<void> {
    using client = new Client(${options});
    await client.call(KV.method.put, create(PutRequestSchema, { key: Buffer.from("packed/a") }));
    console.log(await client.count(prefix("packed/")));
  }
  main();`;

async function run(command: string, files: Record<string, string> = {}): Promise<string> {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  const env = { ...process.env, PATH: `${project}/node_modules/.bin:${process.env.PATH}`, FORCE_COLOR: "0" };
  const result = promisify(execFile)("sh", ["-c", command], { cwd: project, env });
  return (await result.catch((error) => assert.fail(`${error.message}${error.stdout}`))).stdout;
}

describe("the packed package", onlyConcordKv, () => {
  before(async () => {
    mkdirSync(project);
    await run(`npm pack --ignore-scripts "${root}/clients/typescript"`, { "package.json": "{}" });
    await run(`npm install --ignore-scripts --prefer-offline --no-audit --no-fund ./*.tgz ${TOOLS}`);
  });

  test("it has the license text", async () => {
    assert.match(await run("cat node_modules/@concordkv/client/LICENSE"), /Permission is hereby granted/);
  });

  test("`require` and `import` share the classes", async () => {
    const script = `
      const required = require("@concordkv/client");
      import("@concordkv/client").then((imported) =>
        console.log(Object.keys(required).filter((name) => required[name] !== imported[name]), typeof imported.Client));`;
    const flag = process.allowedNodeEnvironmentFlags.has("--experimental-require-module")
      ? "--no-experimental-require-module"
      : "";
    assert.equal(await run(`node ${flag} both.js`, { "both.js": script }), "[] function\n");
  });

  test("Jest runs it with its defaults", async () => {
    const script = `
      const { Client, RejectedError } = require("@concordkv/client");
      test("a call", async () => {
        const client = new Client(${options});
        await client.put("jest", Uint8Array.of(65));
        expect((await client.get("jest")).text).toBe("A");
        await expect(client.put("jest", "", { lease: 1n })).rejects.toBeInstanceOf(RejectedError);
        client.close();
      }, 120000);`;
    const report = JSON.parse(await run("jest --json --cacheDirectory=cache", { "a.test.js": script }));
    assert.equal(report.numPassedTests, 1);
  });

  for (const [module, source, output] of [
    ["commonjs", "old.ts", "old.js"],
    ["node16", "new.ts", "new.js"],
    ["node16", "esm.mts", "esm.mjs"],
  ] as const) {
    test(`TypeScript 5 compiles ${source} with the module ${module}`, async () => {
      const libraries = source === "new.ts" ? "--skipDefaultLibCheck" : "--skipLibCheck"; // their check is slow
      const compile = `tsc --strict ${libraries} --target es2022 --module ${module} --types node ${source}`;
      assert.equal(await run(`${compile} && node ${output}`, { [source]: PROGRAM }), "1\n");
    });
  }
});
