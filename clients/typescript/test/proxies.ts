import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { parseEndpoint } from "../dist/cjs/endpoints.js";
import { selectProxies } from "../dist/cjs/proxy.js";

test("no_proxy follows the shared table", (t) => {
  const lines = readFileSync(new URL("../../contract/no_proxy.tsv", import.meta.url), "utf8").match(/^[^#\n].*/gm);
  assert.ok(lines);
  // An empty variable hides no later one.
  t.mock.property(process, "env", { grpc_proxy: "", no_grpc_proxy: "", https_proxy: "http://127.0.0.1:1" });
  for (const line of lines) {
    const [value, text = "", way] = line.split("\t");
    process.env.no_proxy = value === "-" ? "" : value;
    const endpoint = parseEndpoint(text, false);
    assert.ok(endpoint, line);
    assert.equal(selectProxies(undefined)(endpoint) ? "proxy" : "direct", way, line);
  }
});
