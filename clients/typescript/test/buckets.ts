import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { bucketOf } from "../dist/cjs/buckets.js";

const toBytes = (text = "") =>
  Buffer.from(
    text.replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16))),
    "latin1",
  );

test("buckets match the shared vectors", () => {
  const lines = readFileSync(new URL("../../contract/buckets.tsv", import.meta.url), "utf8").match(/^[A-Z].*/gm);
  assert.ok(lines);
  for (const line of lines) {
    const [kind = "", parts, key, end, , bucket] = line.split("\t");
    const input = ["KEY", "TAG", "PATH"].indexOf(kind);
    const partitioning = { $typeName: "concordkv.v1.Partitioning", input, pathParts: Number(parts) } as const;
    assert.equal(String(bucketOf(partitioning, { key: toBytes(key), rangeEnd: toBytes(end) }) ?? "-"), bucket, line);
  }
});
