import { Lock, Unplug } from "lucide-static";
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, type v1 } from "../../api";
import { escapeText, formatAge, formatCount, formatDateTime, plural } from "../../formats";
import {
  ActionDialog,
  Badge,
  Button,
  Empty,
  Facts,
  FilterInput,
  goTo,
  Loaded,
  Select,
  SidePanel,
  Table,
  Toolbar,
  useParam,
} from "../../ui";
import { Address, MissingMembers, OptionalText, ServingMember, Summary } from "./parts";
import { usePages } from "./usePages";

const ORDERS = [
  { value: "STREAMS", label: "Most streams first" },
  { value: "CALLS", label: "Most calls first" },
  { value: "AGE", label: "Oldest first" },
] as const;

/** Connections belong to no keyspace. */
const CLUSTER = { keyspace: DEFAULT_KEYSPACE };

export function Connections() {
  const [contains, setContains] = useParam("filter", "", { replace: true });
  const [orderName, setOrder] = useParam("order", "STREAMS");
  const [selected, select] = useParam("id");
  const order = ORDERS.find(({ value }) => value === orderName)?.value ?? "STREAMS";
  const list = usePages<v1.ListConnectionsResponse, v1.ConnectionState>(
    { contains, order },
    (after, signal) => call("Inspection/ListConnections", { contains, order, after }, { ...CLUSTER, signal }),
    (answer) => answer.connections,
  );
  return (
    <>
      <Toolbar>
        <FilterInput label="Client, user or agent" value={contains} onChange={setContains} />
        <span className="grow" />
        <Select aria-label="Order" options={ORDERS} value={order} onChange={setOrder} />
      </Toolbar>
      <Loaded query={list}>
        {({ answer, rows, silent }) => (
          <>
            <MissingMembers silent={silent} />
            <Table
              label="Connections"
              rows={rows}
              rowKey={(row) => row.id}
              selectedKey={selected}
              onSelect={(row) => select(row.id)}
              onEnd={list.loadMore}
              empty={
                <Empty icon={Unplug} title="No connection matches">
                  Remove the filter to see all.
                </Empty>
              }
              columns={[
                { title: "Client", grow: 2.2, cell: (row) => <Peer of={row} /> },
                !selected &&
                  rows.some((row) => row.client?.user) && {
                    title: "User",
                    cell: (row) => <OptionalText text={row.client?.user} />,
                  },
                { title: "User agent", grow: 2, cell: (row) => <OptionalText text={row.client?.user_agent} /> },
                !selected && { title: "Protocol", width: 116, cell: (row) => <Protocol of={row} /> },
                !selected && { title: "Member", cell: (row) => <ServingMember row={row} /> },
                !selected && { title: "Age", width: 104, numeric: true, cell: (row) => formatAge(row.age_millis) },
                { title: "Streams", width: 80, numeric: true, cell: (row) => formatCount(row.streams) },
                { title: "Calls", width: 104, numeric: true, cell: (row) => formatCount(row.calls) },
              ]}
            />
            {answer.total > 0n && (
              <Summary shown={rows.length} total={answer.total} nouns={["connection", "connections"]} />
            )}
            {selected && (
              <Details connection={rows.find(({ id }) => id === selected)} onClose={() => select(undefined)} />
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

function Peer({ of }: { of: v1.ConnectionState }) {
  return (
    <span className="watchers-range">
      <Address client={of.client} />
      {of.from_member && <span className="muted">member {escapeText(of.from_member)}</span>}
    </span>
  );
}

function Protocol({ of }: { of: v1.ConnectionState }) {
  if (!of.protocol) return <span className="faint">no request yet</span>;
  return (
    <Badge icon={of.tls ? Lock : undefined} title={of.tls ? "With TLS" : "Without TLS"}>
      {of.protocol}
    </Badge>
  );
}

function Details({ connection, onClose }: { connection?: v1.ConnectionState; onClose(): void }) {
  const [closing, setClosing] = useState(false);
  if (!connection)
    return (
      <SidePanel title="Connection" onClose={onClose}>
        <Empty icon={Unplug} title="This connection is not in the list">
          It is closed, or the filter hides it.
        </Empty>
      </SidePanel>
    );
  const { id, client, from_member } = connection;
  const actions = (
    <>
      <Button
        disabledReason={!!from_member && "Its watches have the addresses of their own clients."}
        onClick={() => goTo("watchers", { client: client?.address })}
      >
        Show its watches
      </Button>
      <Button variant="danger" onClick={() => setClosing(true)}>
        Close connection
      </Button>
    </>
  );
  return (
    <SidePanel title="Connection" actions={actions} onClose={onClose}>
      <Facts
        items={[
          ["Client", <Peer key="" of={connection} />],
          ["Latest user", <OptionalText key="" text={client?.user} />],
          [
            "User agent",
            <bdi key="" className="wrap">
              {escapeText(client?.user_agent || "–")}
            </bdi>,
          ],
          ["Protocol", <Protocol key="" of={connection} />],
          ["Member", <ServingMember key="" row={connection} />],
          ["Opened", formatDateTime(connection.started_unix_millis)],
          ["Open streams", formatCount(connection.streams)],
          ["Calls", formatCount(connection.calls)],
          [
            "ID",
            <span key="" className="mono wrap">
              {id}
            </span>,
          ],
        ]}
      />
      {closing && (
        <ActionDialog
          title="Close this connection?"
          action="Close connection"
          danger
          command={["connections", "close", id]}
          {...CLUSTER}
          run={() => call("Inspection/CloseConnection", { id }, CLUSTER).then(onClose)}
          done="The connection is closed."
          onClose={() => setClosing(false)}
        >
          <Peer of={connection} />
          <p>
            This ends {plural(connection.streams, "open stream")} and all running calls
            {from_member && ", also those of the clients of the other member"}. A running write may still take effect.
            Most clients connect again at once.
          </p>
        </ActionDialog>
      )}
    </SidePanel>
  );
}
