import { useRef, useState } from "react";
import { call, loginFor, useCall, useKeyspaces } from "../../api";
import { escapeText, parseEscaped, plural, prefixRange, utf8 } from "../../formats";
import { ActionDialog, Badge, Command, KeyText, UserText } from "../../ui";
import {
  CHANGES,
  changeOf,
  compareOf,
  type Draft,
  inputLines,
  keyspacesOf,
  OPERATORS,
  TARGETS,
  type Write,
} from "./draft";

export interface Outcome {
  committed: boolean;
  /** The index of a false comparison, if it is known. */
  failed?: number;
}

const IDEMPOTENCY_KEY_BYTES = 16;

/** The `Txn` of etcd needs no setting of the keyspace. After a failure, it tests each comparison alone. */
async function commitInKeyspace(draft: Draft, keyspace: string): Promise<Outcome> {
  const compare = draft.comparisons.map(compareOf);
  const success = draft.writes
    .map(changeOf)
    .map(({ put, delete_range }) => ({ request_put: put, request_delete_range: delete_range }));
  const failure = compare.map((one) => ({ request_txn: { compare: [one] } }));
  const { succeeded, responses } = await call("KV/Txn", { compare, success, failure }, { keyspace });
  return succeeded
    ? { committed: true }
    : { committed: false, failed: responses.findIndex((response) => !response.response_txn?.succeeded) };
}

async function commitAcross(draft: Draft, idempotency_key: Uint8Array, resent: boolean): Promise<Outcome> {
  const metadata: Record<string, string> = {};
  for (const keyspace of keyspacesOf(draft)) {
    const token = loginFor(keyspace)?.token;
    if (token) metadata[`concord-token-${keyspace}`] = token;
  }
  const conditions = draft.comparisons.map((line) => ({ keyspace: line.keyspace, compare: compareOf(line) }));
  const writes = draft.writes.map((line) => ({ keyspace: line.keyspace, ...changeOf(line) }));
  const answer = await call("Store/Commit", { conditions, writes, idempotency_key, resent }, { metadata });
  return { committed: answer.committed, failed: answer.failed_condition };
}

/** Shows the effect of a valid draft, and commits it. */
export function CommitDialog({
  draft,
  onOutcome,
  onClose,
}: {
  draft: Draft;
  onOutcome(outcome: Outcome): void;
  onClose(): void;
}) {
  const names = keyspacesOf(draft);
  const sharded = useKeyspaces()?.some((keyspace) => keyspace.name === names[0] && keyspace.partitioning) ?? false;
  const across = names.length > 1 || sharded;
  // After an unknown outcome, a second click sends the same commit, which takes effect once.
  const [key] = useState(() => crypto.getRandomValues(new Uint8Array(IDEMPOTENCY_KEY_BYTES)));
  const attempts = useRef(0);
  const run = async () =>
    onOutcome(await (across ? commitAcross(draft, key, attempts.current++ > 0) : commitInKeyspace(draft, names[0])));
  return (
    <ActionDialog
      wide
      title="Commit this transaction"
      action="Commit"
      danger={draft.writes.some((line) => line.change !== "put")}
      run={run}
      onClose={onClose}
    >
      {draft.comparisons.length > 0 && (
        <>
          <h3>If all of these hold</h3>
          <ul className="draft-review">
            {draft.comparisons.map((line) => (
              <li key={line.id} className="row">
                <Badge>
                  <UserText text={line.keyspace} />
                </Badge>{" "}
                {TARGETS[line.target]} of <KeyText bytes={parseEscaped(line.key)} /> {OPERATORS[line.operator]}{" "}
                <Value text={line.value} />
              </li>
            ))}
          </ul>
        </>
      )}
      <h3>These writes take effect together</h3>
      <ul className="draft-review">
        {draft.writes.map((line) => (
          <li key={line.id} className="row">
            <Badge>
              <UserText text={line.keyspace} />
            </Badge>{" "}
            {CHANGES[line.change]} <KeyText bytes={parseEscaped(line.key)} />
            {line.change === "put" && (
              <>
                = <Value text={line.value} />
              </>
            )}
            <span className="grow" />
            <Effect write={line} />
          </li>
        ))}
      </ul>
      <div className="field">
        <span className="field-hint">The same in a terminal</span>
        <Command
          words={across ? ["transaction", "commit"] : ["txn"]}
          input={inputLines(draft, across)}
          keyspace={across ? undefined : names[0]}
        />
      </div>
    </ActionDialog>
  );
}

function Value({ text }: { text: string }) {
  return text === "" ? <span className="faint">empty</span> : <KeyText bytes={utf8(text)} />;
}

/** What a write would do to the present keys. */
function Effect({ write: { change, key, keyspace } }: { write: Write }) {
  const bytes = parseEscaped(key);
  const range = change === "deletePrefix" ? { ...prefixRange(bytes), count_only: true } : { key: bytes, limit: 1n };
  const { data, error } = useCall("KV/Range", range, { keyspace });
  if (!data) return <Badge title={error && escapeText(error.message)}>{error ? "Effect unknown" : "Reading"}</Badge>;
  if (change !== "put")
    return <Badge tone={data.count > 0n ? "warning" : "neutral"}>Deletes {plural(data.count, "key")}</Badge>;
  if (data.kvs[0]?.lease) return <Badge tone="warning">Replaces the value, removes the lease</Badge>;
  return <Badge tone="accent">{data.count > 0n ? "Replaces the value" : "Creates the key"}</Badge>;
}
