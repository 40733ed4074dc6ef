import { ChevronRight, ChevronsLeft, Lock, Timer } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { escapeBytes, formatAge, formatCount, formatId, plural } from "../../formats";
import {
  Badge,
  Button,
  Command,
  Empty,
  FilterInput,
  KeyText,
  Loaded,
  Table,
  Toolbar,
  useParam,
  useSetParams,
} from "../../ui";
import { POLL_MILLIS, parseLeaseId } from "./model";
import { Remaining } from "./Remaining";

const PAGE_ROWS = 500;

/** The filter searches these first keys of each lease. */
const KEYS_PER_LEASE = 5;

export function LeaseTable({ selected }: { selected?: bigint }) {
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const [fromText, setFrom] = useParam("from");
  const from = parseLeaseId(fromText);
  const setParams = useSetParams();
  const query = useCall(
    "Inspection/ListLeases",
    { from_id: from, limit: PAGE_ROWS, key_limit: KEYS_PER_LEASE },
    { everyMillis: POLL_MILLIS },
  );
  const page = query.data;
  const wanted = filter.trim();
  const matches = (lease: v1.LeaseDescription) =>
    formatId(lease.id).includes(wanted.toLowerCase()) ||
    [...lease.keys, ...lease.lock_keys].some((key) => escapeBytes(key).includes(wanted));
  const rows = page?.leases.filter(matches) ?? [];
  const paged = from !== undefined || !!page?.next_id;
  const typedId = parseLeaseId(wanted);
  const open = (id: bigint) => setParams({ lease: formatId(id), lock: undefined });

  const empty =
    page?.total === 0n ? (
      <Empty icon={Timer} title="This keyspace has no leases" action={<Command words={["lease", "grant", "60"]} />}>
        Clients take one for each session, lock and expiring key. Try it:
      </Empty>
    ) : (
      <Empty
        icon={Timer}
        title={paged ? "No lease on this page matches" : "No lease matches"}
        action={
          paged &&
          typedId !== undefined && <Button onClick={() => open(typedId)}>Open the lease {formatId(typedId)}</Button>
        }
      >
        The filter searches the id and the first {KEYS_PER_LEASE} keys of each lease.
      </Empty>
    );
  return (
    <>
      <Toolbar>
        <FilterInput label="Filter by id or key" value={filter} onChange={setFilter} />
        <span className="grow" />
        {page && (
          <span className="muted number">
            {BigInt(rows.length) < page.total && `${formatCount(rows.length)} of `}
            {plural(page.total, "lease")}
          </span>
        )}
        {paged && (
          <>
            <Button
              icon={ChevronsLeft}
              label="First page"
              disabledReason={from === undefined && "This is the first page."}
              onClick={() => setFrom(undefined)}
            />
            <Button
              icon={ChevronRight}
              label="Next page"
              disabledReason={!page?.next_id && "This is the last page."}
              onClick={() => setFrom(page && formatId(page.next_id))}
            />
          </>
        )}
      </Toolbar>
      <Loaded query={query}>
        {() => (
          <Table
            label="Leases"
            rows={rows}
            rowKey={(lease) => formatId(lease.id)}
            selectedKey={selected === undefined ? undefined : formatId(selected)}
            onSelect={(lease) => open(lease.id)}
            empty={empty}
            columns={[
              {
                title: "Lease",
                width: 140,
                cell: (lease) => <span className="mono">{formatId(lease.id)}</span>,
                sortBy: (lease) => lease.id,
              },
              {
                title: "First key",
                cell: (lease) => <FirstKey lease={lease} />,
                sortBy: (lease) => escapeBytes(lease.keys[0] ?? new Uint8Array()),
              },
              {
                title: "Keys",
                width: 72,
                numeric: true,
                cell: (lease) => formatCount(lease.key_count),
                sortBy: (lease) => lease.key_count,
              },
              selected === undefined && {
                title: "Granted",
                width: 112,
                numeric: true,
                cell: (lease) => formatAge(lease.granted_seconds * 1000n),
                sortBy: (lease) => lease.granted_seconds,
              },
              {
                title: "Remaining",
                width: selected === undefined ? 220 : 160,
                numeric: true,
                cell: (lease) => <Remaining lease={lease} readAt={query.updatedAt} />,
                sortBy: (lease) => lease.remaining_seconds,
              },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}

function FirstKey({ lease }: { lease: v1.LeaseDescription }) {
  if (lease.keys.length === 0) return <span className="faint">No keys</span>;
  return (
    <>
      <KeyText bytes={lease.keys[0]} />
      {lease.lock_keys.length > 0 && (
        <Badge icon={Lock} title="The lease holds a lock or waits for one">
          Lock
        </Badge>
      )}
    </>
  );
}
