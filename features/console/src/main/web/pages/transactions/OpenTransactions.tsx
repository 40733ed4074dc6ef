import { ArrowRightLeft } from "lucide-static";
import { useRef } from "react";
import { useCall, type v1 } from "../../api";
import { escapeText, formatDuration, plural, toHex } from "../../formats";
import {
  Badge,
  type Column,
  Empty,
  Facts,
  href,
  KeyText,
  Loaded,
  Notice,
  Panel,
  SidePanel,
  Table,
  UserText,
  useParam,
} from "../../ui";

const REFRESH_MILLIS = 1000;

/** A commit usually takes some milliseconds. */
const BLOCKED_MILLIS = 1000n;

/** The server cuts longer keys. */
const MAX_KEY_BYTES = 256;

const PRIORITIES = { LOW: "Low", NORMAL: "Normal", HIGH: "High" };

/** A transaction with its part in each shard, the oldest first. */
type Parts = v1.OpenTransaction[];

function groupById(parts: Parts): Parts[] {
  const groups = new Map<string, Parts>();
  for (const part of parts) groups.set(part.id, [...(groups.get(part.id) ?? []), part]);
  return [...groups.values()];
}

const priorityOf = (parts: Parts) => PRIORITIES[parts[0].rank?.priority ?? "NORMAL"];
const keyspacesOf = (parts: Parts) => [...new Set(parts.map((part) => part.keyspace))].sort().join(", ");
const isBlocked = ([oldest]: Parts) => oldest.coordinator !== "" && oldest.age_millis >= BLOCKED_MILLIS;

function State({ parts }: { parts: Parts }) {
  if (isBlocked(parts)) return <Badge tone="warning">Blocked</Badge>;
  return parts[0].coordinator ? <Badge tone="accent">Committing</Badge> : <Badge>Holds locks</Badge>;
}

function Keys({ parts }: { parts: Parts }) {
  const [first, ...others] = parts.flatMap((part) => part.keys);
  return (
    <>
      {first && <KeyText bytes={first} />}
      {others.length > 0 && <span className="faint">+{others.length}</span>}
    </>
  );
}

function columns(narrow: boolean): (Column<Parts> | false)[] {
  return [
    {
      title: "Transaction",
      cell: (parts) => (
        <span className="mono row">
          <UserText text={parts[0].id} />
        </span>
      ),
    },
    { title: "State", width: 112, cell: (parts) => <State parts={parts} /> },
    !narrow && { title: "Priority", width: 84, cell: priorityOf },
    { title: "Keyspaces", cell: (parts) => <UserText text={keyspacesOf(parts)} />, sortBy: keyspacesOf },
    !narrow && { title: "Keys", grow: 1.6, cell: (parts) => <Keys parts={parts} /> },
    !narrow && {
      title: "Shards",
      width: 72,
      numeric: true,
      cell: (parts) => new Set(parts.map((part) => part.shard)).size,
    },
    {
      title: "Age",
      width: 96,
      numeric: true,
      cell: (parts) => formatDuration(parts[0].age_millis),
      sortBy: (parts) => parts[0].age_millis,
    },
  ];
}

export function OpenTransactions() {
  const query = useCall("Inspection/ListOpenTransactions", {}, { keyspace: "default", everyMillis: REFRESH_MILLIS });
  const [id, setId] = useParam("transaction");
  const all = groupById(query.data?.transactions ?? []);
  const open = all.find((parts) => parts[0].id === id);
  // Most transactions end before the user has read their details.
  const lastSeen = useRef<Parts>(undefined);
  if (open) lastSeen.current = open;
  const selected = lastSeen.current?.[0].id === id ? lastSeen.current : undefined;
  const silent = query.data?.silent ?? [];
  const warning = silent.length > 0 && (
    <Badge tone="warning" title={escapeText(silent.map((member) => `${member.name}: ${member.message}`).join("; "))}>
      Incomplete: no response from {escapeText(silent.map((member) => member.name || "a new member").join(", "))}
    </Badge>
  );
  const count =
    query.data &&
    `${query.data.more ? "the oldest " : ""}${plural(all.length, "transaction")} with locks, in all keyspaces`;
  return (
    <Panel title="Open transactions" detail={count} actions={warning} flush>
      <div className="open-transactions">
        <Loaded query={query}>
          {() => (
            <Table
              label="Open transactions"
              rows={all}
              columns={columns(selected !== undefined)}
              maxRows={7}
              rowKey={(parts) => parts[0].id}
              selectedKey={id}
              onSelect={(parts) => {
                lastSeen.current = parts;
                setId(parts[0].id);
              }}
              empty={
                <Empty icon={ArrowRightLeft} title="No transaction holds locks.">
                  Most end within milliseconds. Slow and blocked ones appear here.
                </Empty>
              }
            />
          )}
        </Loaded>
      </div>
      {selected && <Details parts={selected} ended={!open} onClose={() => setId(undefined)} />}
    </Panel>
  );
}

function Details({ parts, ended, onClose }: { parts: Parts; ended: boolean; onClose(): void }) {
  const { id, coordinator, age_millis } = parts[0];
  return (
    <SidePanel
      title={
        <>
          <UserText text={id} /> {ended ? <Badge>No longer listed</Badge> : <State parts={parts} />}
        </>
      }
      onClose={onClose}
    >
      {!ended && isBlocked(parts) && (
        <Notice tone="warning">
          Requests for these keys wait for the outcome from {escapeText(coordinator)}.{" "}
          <a href={href("keyspaces", { name: coordinator })}>Check that it has a leader.</a>
        </Notice>
      )}
      <Facts
        items={[
          ["Age", formatDuration(age_millis)],
          ["Priority", priorityOf(parts)],
          ["Decided by", coordinator ? <UserText key="name" text={coordinator} /> : "Its commit has not begun"],
        ]}
      />
      {parts.map(({ keyspace, shard, keys }) => (
        <Panel key={shard} title={<UserText text={keyspace} />} detail={`first locked keys in shard ${shard}`}>
          {keys.map((key) => (
            <div key={toHex(key)}>
              {key.length < MAX_KEY_BYTES ? (
                <a href={href("keys", { keyspace, key })}>
                  <KeyText bytes={key} wrap />
                </a>
              ) : (
                <>
                  <KeyText bytes={key} wrap />…
                </>
              )}
            </div>
          ))}
        </Panel>
      ))}
    </SidePanel>
  );
}
