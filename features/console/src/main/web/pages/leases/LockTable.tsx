import { Lock as LockIcon, Vote } from "lucide-static";
import { useQuery } from "../../api";
import { escapeBytes, formatCount, formatId, plural, toBase64 } from "../../formats";
import {
  Badge,
  CommandLine,
  Empty,
  FilterInput,
  KeyText,
  Loaded,
  Table,
  Toolbar,
  useParam,
  useSetParams,
} from "../../ui";
import { findLocks, type Lock, lockName, POLL_MILLIS } from "./model";

/** The shown start of a value. */
export const VALUE_BYTES = 300;

export function LockTable({ selected }: { selected?: Uint8Array }) {
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const setParams = useSetParams();
  const wanted = filter.trim();
  const query = useQuery(
    ["locks", wanted],
    (signal) => findLocks((prefix) => escapeBytes(prefix).includes(wanted), signal),
    { everyMillis: POLL_MILLIS, keepPrevious: true },
  );
  const empty = wanted ? (
    <Empty icon={LockIcon} title="No lock or election matches">
      Change the filter.
    </Empty>
  ) : (
    <Empty
      icon={LockIcon}
      title="No client holds a lock or leads an election"
      action={<CommandLine text="etcdctl lock my-lock" />}
    >
      A key <code>NAME/LEASE</code> with that lease appears here. Try it:
    </Empty>
  );
  return (
    <>
      <Toolbar>
        <FilterInput label="Filter by name" value={filter} onChange={setFilter} />
        <span className="grow" />
        {query.data && (
          <span className="muted number">
            {plural(query.data.locks.length, "name")}
            {!query.data.complete && "; there may be more"}
          </span>
        )}
      </Toolbar>
      <Loaded query={query}>
        {({ locks }) => (
          <Table
            label="Locks and elections"
            rows={locks}
            rowKey={(lock) => toBase64(lock.prefix)}
            selectedKey={selected && toBase64(selected)}
            onSelect={(lock) => setParams({ lock: lock.prefix, lease: undefined })}
            empty={empty}
            columns={[
              {
                title: "Name",
                cell: (lock) => <KeyText bytes={lockName(lock.prefix)} />,
                sortBy: (lock) => escapeBytes(lock.prefix),
              },
              { title: "Kind", width: 108, cell: (lock) => <Kind lock={lock} /> },
              {
                title: "Holder's lease",
                width: 140,
                cell: ({ holder }) => <span className="mono">{holder.lease ? formatId(holder.lease) : "none"}</span>,
              },
              !selected && {
                title: "Value",
                cell: ({ holder }) =>
                  holder.value.length ? (
                    <KeyText bytes={holder.value.subarray(0, VALUE_BYTES)} />
                  ) : (
                    <span className="faint">Empty</span>
                  ),
              },
              {
                title: "Waiting",
                width: 88,
                numeric: true,
                cell: (lock) => formatCount(lock.waiting),
                sortBy: (lock) => lock.waiting,
              },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}

/** Both have the same keys, but only the candidate of an election has a value. */
function Kind({ lock }: { lock: Lock }) {
  return lock.holder.value.length ? <Badge icon={Vote}>Election</Badge> : <Badge icon={LockIcon}>Lock</Badge>;
}
