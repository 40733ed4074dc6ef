// Ranges of keys and permissions: their text, and the form that builds one.
import { X } from "lucide-static";
import { DEFAULT_KEYSPACE, type etcd, loginFor } from "../../api";
import {
  compareBytes,
  equalBytes,
  escapeBytes,
  NO_BYTES,
  parseEscaped,
  prefixRange,
  shellCommand,
  type Word,
} from "../../formats";
import { Badge, Button, CommandLine, Field, KeyText, Select, TextInput, UserText, useKeyspace } from "../../ui";

export interface KeyRange {
  key: Uint8Array;
  range_end: Uint8Array;
}

export type RangeKind = "prefix" | "key" | "range" | "all";

export interface RangeForm {
  kind: RangeKind;
  key: string;
  end: string;
}

const ZERO = Uint8Array.of(0);

const KINDS = [
  { value: "prefix", label: "Prefix" },
  { value: "key", label: "One key" },
  { value: "range", label: "Range" },
  { value: "all", label: "All keys" },
] as const;

export const ACCESS_NAMES: Record<etcd.Permission["permType"], string> = {
  READ: "Read",
  WRITE: "Write",
  READWRITE: "Read and write",
};

/** The range of a form, or the reason why it has none. */
export function rangeOf(form: RangeForm): KeyRange | string {
  if (form.kind === "all") return prefixRange(NO_BYTES);
  const key = parseEscaped(form.key);
  if (key.length === 0) return `Enter a ${form.kind === "prefix" ? "prefix" : "key"}.`;
  if (form.kind === "prefix") return prefixRange(key);
  if (form.kind === "key") return { key, range_end: NO_BYTES };
  if (form.end === "") return { key, range_end: ZERO };
  const end = parseEscaped(form.end);
  return compareBytes(key, end) < 0 ? { key, range_end: end } : "The end must be above the first key.";
}

export function RangeFields({ form, onChange }: { form: RangeForm; onChange(form: RangeForm): void }) {
  return (
    <>
      <Field label="Keys">
        <Select options={KINDS} value={form.kind} onChange={(kind) => onChange({ ...form, kind })} />
      </Field>
      {form.kind !== "all" && (
        <Field label={form.kind === "prefix" ? "Prefix" : form.kind === "key" ? "Key" : "First key"}>
          <TextInput mono placeholder="/app/" value={form.key} onChange={(key) => onChange({ ...form, key })} />
        </Field>
      )}
      {form.kind === "range" && (
        <Field label="End, exclusive">
          <TextInput mono placeholder="no end" value={form.end} onChange={(end) => onChange({ ...form, end })} />
        </Field>
      )}
    </>
  );
}

function kindOf({ key, range_end: end }: KeyRange): RangeKind | "from" {
  if (end.length === 0) return "key";
  if (equalBytes(end, ZERO)) return compareBytes(key, ZERO) <= 0 ? "all" : "from";
  return equalBytes(prefixRange(key).range_end, end) ? "prefix" : "range";
}

export function RangeText({ range }: { range: KeyRange }) {
  const kind = kindOf(range);
  if (kind === "all") return <span className="access-range">All keys</span>;
  return (
    <span className="access-range">
      <span className="faint">{kind === "range" ? "from" : kind}</span>
      <KeyText bytes={range.key} />
      {kind === "range" && (
        <>
          <span className="faint">to</span>
          <KeyText bytes={range.range_end} />
        </>
      )}
    </span>
  );
}

/** The last arguments of an `etcdctl role` command for a range. */
export function rangeWords(range: KeyRange): Word[] {
  const words: Record<ReturnType<typeof kindOf>, Word[]> = {
    all: ["", "--prefix"],
    key: [range.key],
    prefix: [range.key, "--prefix"],
    from: [range.key, "--from-key"],
    range: [range.key, range.range_end],
  };
  return words[kindOf(range)];
}

export function rangeId(range: KeyRange): string {
  return JSON.stringify([escapeBytes(range.key), escapeBytes(range.range_end)]);
}

export function PermissionList({
  permissions,
  onRemove,
}: {
  permissions: etcd.Permission[];
  onRemove?(permission: etcd.Permission): void;
}) {
  if (permissions.length === 0) return <p className="muted">No key may be read or written.</p>;
  const distinct = new Map(permissions.map((each) => [each.permType + rangeId(each), each]));
  return (
    <ul className="access-list">
      {[...distinct].map(([id, permission]) => (
        <li key={id}>
          <span className="grow row">
            <RangeText range={permission} />
          </span>
          <Badge>{ACCESS_NAMES[permission.permType] ?? "Nothing"}</Badge>
          {onRemove && (
            <Button
              variant="ghost"
              small
              icon={X}
              label={`Revoke the permission for ${escapeBytes(permission.key)}`}
              onClick={() => onRemove(permission)}
            />
          )}
        </li>
      ))}
    </ul>
  );
}

/** Names of users or roles on one line. */
export function Names({ names, none }: { names: string[]; none: string }) {
  if (names.length === 0) return <span className="faint">{none}</span>;
  return (
    <span className="access-names">
      {names.slice(0, 4).map((name) => (
        <Badge key={name}>
          <UserText text={name} />
        </Badge>
      ))}
      {names.length > 4 && <span className="faint">+{names.length - 4}</span>}
    </span>
  );
}

/** The equal command. `etcdctl` manages users, and cannot name a keyspace. */
export function Etcdctl({ words }: { words: Word[] }) {
  const user = loginFor(DEFAULT_KEYSPACE)?.user;
  const text = shellCommand([
    "etcdctl",
    `--endpoints=${location.origin}`,
    ...(user ? [`--user=${user}`] : []),
    ...words,
  ]);
  if (useKeyspace() !== DEFAULT_KEYSPACE || text === undefined) return null;
  return (
    <div className="field">
      <span className="field-hint">The same in a terminal</span>
      <CommandLine text={text} />
    </div>
  );
}
