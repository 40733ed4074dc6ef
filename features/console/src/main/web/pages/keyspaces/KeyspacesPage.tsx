import { Plus } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { formatCount, formatSize } from "../../formats";
import {
  Button,
  type Column,
  Empty,
  FilterInput,
  Loaded,
  Page,
  Panel,
  Stat,
  Stats,
  Table,
  Toolbar,
  UserText,
  useParam,
} from "../../ui";
import { QuotaUse, StateBadge, stateOf, usedPart } from "./facts";
import { KeyspaceDetails } from "./KeyspaceDetails";
import { CreateDialog } from "./settingsDialogs";
import "./keyspaces.css";

const REFRESH_MILLIS = 3000;

/** @param narrow leaves out the columns that the details beside the table repeat */
function columns(narrow: boolean): (Column<v1.Keyspace> | false)[] {
  return [
    {
      title: "Name",
      cell: (row) => (
        <strong className="row">
          <UserText text={row.name} />
        </strong>
      ),
      sortBy: (row) => row.name,
    },
    { title: "State", width: 156, cell: (row) => <StateBadge keyspace={row} />, sortBy: (row) => stateOf(row).text },
    {
      title: "Kind",
      width: 84,
      cell: (row) => (row.partitioning ? "Sharded" : "etcd"),
      sortBy: (row) => (row.partitioning ? 1 : 0),
    },
    !narrow && {
      title: "Transactions",
      width: 104,
      cell: (row) => (row.settings?.transactions ? "On" : <span className="faint">Off</span>),
    },
    !narrow && {
      title: "Shards",
      width: 72,
      numeric: true,
      cell: (row) => formatCount(row.shards.length),
      sortBy: (row) => row.shards.length,
    },
    !narrow && {
      title: "Copies",
      width: 80,
      numeric: true,
      cell: (row) => `${row.copies} of ${row.wanted_copies}`,
      sortBy: (row) => row.copies,
    },
    {
      title: "Size",
      width: 96,
      numeric: true,
      cell: (row) => formatSize(row.used_bytes),
      sortBy: (row) => row.used_bytes,
    },
    !narrow && { title: "Quota", grow: 1.8, cell: (row) => <QuotaUse keyspace={row} />, sortBy: usedPart },
  ];
}

export function KeyspacesPage() {
  const query = useCall("Keyspaces/List", {}, { everyMillis: REFRESH_MILLIS });
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const [name, setName] = useParam("name");
  const [dialog, setDialog] = useParam("dialog", "", { replace: true });
  const all = query.data?.keyspaces;
  const selected = all?.find((keyspace) => keyspace.name === name);
  const refused = query.error && (query.error.needsLogin || query.error.code === "PERMISSION_DENIED");
  const create = (
    <Button
      variant="primary"
      icon={Plus}
      disabledReason={refused && "This needs the role root in the keyspace default."}
      onClick={() => setDialog("create")}
    >
      Create keyspace
    </Button>
  );
  return (
    <Page
      title="Keyspaces"
      description="Independent stores in this cluster, each with its own keys, users and quota."
      actions={create}
    >
      {(all || !query.error) && <Totals all={all} />}
      <Panel flush>
        <Toolbar>
          <FilterInput label="Filter by name" value={filter} onChange={setFilter} />
        </Toolbar>
        <Loaded query={query}>
          {({ keyspaces }) => (
            <Table
              label="Keyspaces"
              rows={keyspaces.filter((keyspace) => keyspace.name.includes(filter.trim().toLowerCase()))}
              columns={columns(selected !== undefined)}
              rowKey={(row) => row.name}
              selectedKey={name}
              onSelect={(row) => setName(row.name)}
              empty={
                <Empty
                  title="No keyspace has such a name."
                  action={<Button onClick={() => setFilter("")}>Clear the filter</Button>}
                />
              }
            />
          )}
        </Loaded>
      </Panel>
      {selected && <KeyspaceDetails key={selected.id} keyspace={selected} onClose={() => setName(undefined)} />}
      {dialog === "create" && (
        <CreateDialog taken={all?.map((keyspace) => keyspace.name) ?? []} onClose={() => setDialog(undefined)} />
      )}
    </Page>
  );
}

function Totals({ all }: { all?: v1.Keyspace[] }) {
  const troubled = all?.filter((keyspace) => stateOf(keyspace).tone !== "ok");
  return (
    <Stats>
      <Stat
        label="Keyspaces"
        value={all && formatCount(all.length)}
        detail={all && `${formatCount(all.filter((keyspace) => keyspace.partitioning).length)} sharded`}
      />
      <Stat
        label="Shards"
        value={all && formatCount(all.reduce((sum, keyspace) => sum + keyspace.shards.length, 0))}
        detail="in all keyspaces"
      />
      <Stat
        label="Stored data"
        value={all && formatSize(all.reduce((sum, keyspace) => sum + keyspace.used_bytes, 0n))}
        detail="of one copy"
      />
      <Stat
        label="With problems"
        value={troubled && formatCount(troubled.length)}
        detail={troubled && <UserText text={troubled.map(({ name }) => name).join(", ") || "all are healthy"} />}
      />
    </Stats>
  );
}
