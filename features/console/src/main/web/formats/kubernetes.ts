// Kubernetes stores most objects as `k8s\0` and a protobuf message. Without the schema of each kind, only the envelope
// and the metadata have names; other fields have their numbers.
import { decodeUtf8, escapeText, hasPrefix, toHex, utf8 } from "./bytes";

const MAGIC = utf8("k8s\0");
const ENCRYPTED = utf8("k8s:enc:");
const MAX_DEPTH = 16;

interface Field {
  number: number;
  value: bigint | Uint8Array;
}

/** The name of each field, and the schema or the kind of its value. */
type Schema = Record<number, [string, (Schema | "text" | "time" | "entry")?]>;

const OWNER: Schema = {
  1: ["kind"],
  3: ["name", "text"],
  4: ["uid", "text"],
  5: ["apiVersion"],
  6: ["controller"],
  7: ["blockOwnerDeletion"],
};
const MANAGED: Schema = {
  1: ["manager"],
  2: ["operation"],
  3: ["apiVersion"],
  4: ["time", "time"],
  6: ["fieldsType"],
  7: ["fieldsV1"],
  8: ["subresource"],
};
const METADATA: Schema = {
  1: ["name", "text"],
  2: ["generateName", "text"],
  3: ["namespace", "text"],
  4: ["selfLink", "text"],
  5: ["uid", "text"],
  6: ["resourceVersion", "text"],
  7: ["generation"],
  8: ["creationTimestamp", "time"],
  9: ["deletionTimestamp", "time"],
  10: ["deletionGracePeriodSeconds"],
  11: ["labels", "entry"],
  12: ["annotations", "entry"],
  13: ["ownerReferences", OWNER],
  14: ["finalizers", "text"],
  17: ["managedFields", MANAGED],
};

export function isKubernetesObject(value: Uint8Array): boolean {
  return hasPrefix(value, MAGIC) && parse(value.subarray(MAGIC.length)) !== undefined;
}

export function isEncryptedByKubernetes(value: Uint8Array): boolean {
  return hasPrefix(value, ENCRYPTED);
}

/** An object as lines in the style of YAML. Empty fields are left out. */
export function describeKubernetes(value: Uint8Array): string {
  const envelope = parse(value.subarray(MAGIC.length)) ?? [];
  const type = describe(parse(bytesOf(envelope, 1)) ?? [], { 1: ["apiVersion", "text"], 2: ["kind", "text"] }, 0);
  const raw = bytesOf(envelope, 2);
  const fields = parse(raw);
  return [...type, ...(fields ? describe(fields, { 1: ["metadata", METADATA] }, 0) : [`raw: ${scalar(raw)}`])].join(
    "\n",
  );
}

/** The fields of a protobuf message; undefined if the bytes are none. */
function parse(bytes: Uint8Array): Field[] | undefined {
  const fields: Field[] = [];
  let at = 0;
  const varint = () => {
    let value = 0n;
    for (let shift = 0n; at < bytes.length && shift < 70n; shift += 7n) {
      value |= BigInt(bytes[at] & 0x7f) << shift;
      if (bytes[at++] < 0x80) return value;
    }
    return undefined;
  };
  while (at < bytes.length) {
    const tag = Number(varint() ?? 0);
    const [number, wire] = [Math.floor(tag / 8), tag % 8];
    const first = wire === 0 || wire === 2 ? varint() : wire === 1 ? 8n : wire === 5 ? 4n : undefined;
    if (number === 0 || first === undefined) return undefined;
    const end = wire === 0 ? at : at + Number(first);
    if (end > bytes.length) return undefined;
    fields.push({ number, value: wire === 0 ? BigInt.asIntN(64, first) : bytes.subarray(at, end) });
    at = end;
  }
  return fields;
}

function bytesOf(fields: Field[], number: number): Uint8Array {
  const value = fields.find((field) => field.number === number)?.value;
  return value instanceof Uint8Array ? value : new Uint8Array();
}

function describe(fields: Field[], schema: Schema, depth: number): string[] {
  const indent = "  ".repeat(depth);
  return fields.flatMap(({ number, value }, index) => {
    const [name, kind] = schema[number] ?? [String(number)];
    const line = (text: string) => [`${indent}${name}: ${text}`];
    if (typeof value === "bigint") return line(String(value));
    if (value.length === 0) return [];
    // A message nearly always has a control character: a tag or a length.
    const plain = kind === "text" || (kind === undefined && /^[^\p{Cc}]+$/u.test(decodeUtf8(value) ?? ""));
    const inner = plain || depth >= MAX_DEPTH ? undefined : parse(value);
    if (!inner) return line(scalar(value));
    if (kind === "time") return line(timeOf(inner[0].value));
    if (kind !== "entry")
      return [`${indent}${name}:`, ...describe(inner, typeof kind === "object" ? kind : {}, depth + 1)];
    const entry = `${indent}  ${scalar(bytesOf(inner, 1))}: ${scalar(bytesOf(inner, 2))}`;
    return fields[index - 1]?.number === number ? [entry] : [`${indent}${name}:`, entry];
  });
}

function timeOf(seconds: Field["value"]): string {
  const time = new Date(typeof seconds === "bigint" ? Number(seconds) * 1000 : Number.NaN);
  return Number.isNaN(time.getTime()) ? "invalid" : time.toISOString().replace(".000", "");
}

function scalar(bytes: Uint8Array): string {
  const text = decodeUtf8(bytes);
  if (text === undefined) return `0x${toHex(bytes)}`;
  return /^[\w./][\w./:@-]*$/.test(text) ? text : escapeText(JSON.stringify(text));
}
