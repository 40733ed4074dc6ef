// A transaction as the form holds it, and its translation into requests and into the input of `concord`.
import type { etcd, Input } from "../../api";
import { decodeUtf8, escapeText, parseEscaped, prefixRange, toHex, utf8 } from "../../formats";

export const TARGETS = { VALUE: "Value", MOD: "Mod revision", CREATE: "Create revision", VERSION: "Version" };
export const OPERATORS = { EQUAL: "=", NOT_EQUAL: "!=", LESS: "<", GREATER: ">" };
export const CHANGES = { put: "Put", delete: "Delete", deletePrefix: "Delete prefix" };

interface Line {
  id: number;
  keyspace: string;
  /** With the escapes that the console shows. */
  key: string;
  /** Plain text. */
  value: string;
}

export interface Comparison extends Line {
  target: keyof typeof TARGETS;
  operator: keyof typeof OPERATORS;
}

export interface Write extends Line {
  change: keyof typeof CHANGES;
}

export interface Draft {
  comparisons: Comparison[];
  writes: Write[];
}

/** Why the draft cannot be committed; false if it can. */
export function problemOf({ comparisons, writes }: Draft): string | false {
  if (writes.length === 0) return "Add a write.";
  const lines = [
    ...comparisons.map((line, index) => ({ line, name: `Comparison ${index + 1}` })),
    ...writes.map((line, index) => ({ line, name: `Write ${index + 1}` })),
  ];
  for (const { line, name } of lines) {
    if (!/^[a-z0-9-]+$/.test(line.keyspace)) return `${name} needs the name of a keyspace.`;
    if (line.key === "") return `${name} needs a key.`;
    if ("target" in line && line.target !== "VALUE" && !/^\s*\d{1,18}\s*$/.test(line.value))
      return `${name} needs a number. A missing key has 0.`;
  }
  return false;
}

export function keyspacesOf({ comparisons, writes }: Draft): string[] {
  return [...new Set([...comparisons, ...writes].map((line) => line.keyspace))];
}

export function compareOf({ key, target, operator, value }: Comparison): Input<etcd.Compare> {
  const expected =
    target === "VALUE"
      ? { value: utf8(value) }
      : { [{ MOD: "mod_revision", CREATE: "create_revision", VERSION: "version" }[target]]: BigInt(value) };
  return { key: parseEscaped(key), target, result: operator, ...expected };
}

export function changeOf({ change, key, value }: Write): {
  put?: Input<etcd.PutRequest>;
  delete_range?: Input<etcd.DeleteRangeRequest>;
} {
  const bytes = parseEscaped(key);
  if (change === "put") return { put: { key: bytes, value: utf8(value) } };
  return { delete_range: change === "delete" ? { key: bytes } : prefixRange(bytes) };
}

/** Bytes as a quoted string of Go. */
function quoted(bytes: Uint8Array): string {
  const text = decodeUtf8(bytes);
  if (text !== undefined && escapeText(text) === text) return `"${text.replace(/["\\]/g, "\\$&")}"`;
  const escaped = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte);
    return /[ !#-[\]-~]/.test(character) ? character : `\\x${toHex(Uint8Array.of(byte))}`;
  });
  return `"${escaped.join("")}"`;
}

/** The input lines of `concord txn`, or with keyspaces those of `concord transaction commit`. */
export function inputLines({ comparisons, writes }: Draft, withKeyspaces: boolean): string[] {
  const start = (line: Line) => (withKeyspaces ? `${line.keyspace} ` : "");
  const conditions = comparisons.map((line) => {
    const value = utf8(line.target === "VALUE" ? line.value : line.value.trim());
    return `${start(line)}${line.target.toLowerCase()}(${quoted(parseEscaped(line.key))}) ${OPERATORS[line.operator]} ${quoted(value)}`;
  });
  const changes = writes.map((line) => {
    const operands = [quoted(parseEscaped(line.key)), ...(line.change === "put" ? [quoted(utf8(line.value))] : [])];
    const dashes = operands.some((operand) => operand.startsWith('"-')) ? ["--"] : [];
    return (
      start(line) +
      [{ put: "put", delete: "del", deletePrefix: "del --prefix" }[line.change], ...dashes, ...operands].join(" ")
    );
  });
  return [...conditions, "", ...changes, ...(withKeyspaces ? [] : ["", ""])];
}
