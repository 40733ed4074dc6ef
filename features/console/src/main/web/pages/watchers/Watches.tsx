import { EyeOff } from "lucide-static";
import { useState } from "react";
import { call, type v1 } from "../../api";
import { escapeBytes, formatAge, formatCount, formatDateTime, parseEscaped } from "../../formats";
import {
  ActionDialog,
  Button,
  Checkbox,
  Command,
  Empty,
  Facts,
  FilterInput,
  goTo,
  Loaded,
  Segmented,
  Select,
  SidePanel,
  Table,
  Toolbar,
  UserText,
  useParam,
  useSetParams,
} from "../../ui";
import { Address, FilterChip, Lag, MissingMembers, OptionalText, ServingMember, Summary, WatchedRange } from "./parts";
import { usePages } from "./usePages";

const ORDERS = [
  { value: "LAG", label: "Lagging first" },
  { value: "EVENTS", label: "Most events first" },
  { value: "AGE", label: "Oldest first" },
  { value: "KEY", label: "By key" },
] as const;

const GROUPINGS = [
  { value: "NONE", label: "List" },
  { value: "CLIENT", label: "By client" },
  { value: "RANGE", label: "By range" },
] as const;

export function Watches() {
  const setParams = useSetParams();
  const [contains, setContains] = useParam("filter", "", { replace: true });
  const [address, setAddress] = useParam("client");
  const [[key], [end]] = [useParam("key"), useParam("end")];
  const [lagging, setLagging] = useParam("lagging");
  const [orderName, setOrder] = useParam("order", "LAG");
  const [groupName, setGroup] = useParam("group", "NONE");
  const [selected, select] = useParam("id");
  const order = ORDERS.find(({ value }) => value === orderName)?.value ?? "LAG";
  const group_by = GROUPINGS.find(({ value }) => value === groupName)?.value ?? "NONE";
  const range = { key: parseEscaped(key), range_end: parseEscaped(end) };
  const filter = { contains, address, only_lagging: !!lagging, order, group_by, ...range };
  const list = usePages<v1.ListWatchersResponse, v1.WatcherState>(
    filter,
    (after, signal) => call("Inspection/ListWatchers", { ...filter, after }, { signal }),
    (answer) => answer.watchers,
  );
  const empty =
    contains || address || key || lagging ? (
      <Empty icon={EyeOff} title="No watch matches">
        Remove a filter to see more.
      </Empty>
    ) : (
      <Empty
        icon={EyeOff}
        title="No client watches this keyspace"
        action={<Command words={["watch", "--prefix", "/"]} />}
      >
        A watch appears here while it is open.
      </Empty>
    );
  const openGroup = (group: v1.WatcherGroup) =>
    setParams({
      group: undefined,
      ...(group.client ? { client: group.client.address } : { key: group.key, end: group.range_end }),
    });
  return (
    <>
      <Toolbar>
        <FilterInput label="Key, client or user" value={contains} onChange={setContains} />
        <Checkbox label="Only lagging" checked={!!lagging} onChange={(on) => setLagging(on ? "1" : undefined)} />
        {address && (
          <FilterChip name="Client" onRemove={() => setAddress(undefined)}>
            <UserText text={address} />
          </FilterChip>
        )}
        {key && (
          <FilterChip name="Range" onRemove={() => setParams({ key: undefined, end: undefined })}>
            <WatchedRange of={range} />
          </FilterChip>
        )}
        <span className="grow" />
        {group_by === "NONE" && !selected && (
          <Select aria-label="Order" options={ORDERS} value={order} onChange={setOrder} />
        )}
        <Segmented label="Grouping" options={GROUPINGS} value={group_by} onChange={setGroup} />
      </Toolbar>
      <Loaded query={list}>
        {({ answer, rows, silent }) => (
          <>
            <MissingMembers silent={silent} />
            {answer.groups.length > 0 ? (
              <Groups groups={answer.groups} onOpen={openGroup} />
            ) : (
              <Table
                label="Watches"
                rows={rows}
                rowKey={(watch) => watch.id}
                selectedKey={selected}
                onSelect={(watch) => select(watch.id)}
                onEnd={list.loadMore}
                empty={empty}
                columns={[
                  { title: "Key or range", grow: 3, cell: (watch) => <WatchedRange of={watch} /> },
                  !selected &&
                    rows.some((watch) => watch.client?.user) && {
                      title: "User",
                      cell: (watch) => <OptionalText text={watch.client?.user} />,
                    },
                  {
                    title: "Client",
                    grow: 2.4,
                    cell: (watch) => <Address client={watch.client} through={watch.through} />,
                  },
                  !selected && { title: "Member", cell: (watch) => <ServingMember row={watch} /> },
                  !selected &&
                    rows.some((watch) => watch.shard) && {
                      title: "Shard",
                      width: 64,
                      numeric: true,
                      cell: (watch) => `${watch.shard}`,
                    },
                  !selected && {
                    title: "Age",
                    width: 104,
                    numeric: true,
                    cell: (watch) => formatAge(watch.age_millis),
                  },
                  { title: "Events sent", width: 104, numeric: true, cell: (watch) => formatCount(watch.events_sent) },
                  {
                    title: "Revisions behind",
                    width: 132,
                    numeric: true,
                    cell: (watch) => <Lag revisions={watch.revisions_behind} />,
                  },
                ]}
              />
            )}
            {answer.total > 0n && (
              <Summary shown={rows.length || undefined} total={answer.total} nouns={["watch", "watches"]}>
                , {answer.lagging > 0n ? formatCount(answer.lagging) : "none"} lagging
                {answer.groups.length > 0 &&
                  answer.more &&
                  `. Only the first ${formatCount(answer.groups.length)} groups are shown`}
              </Summary>
            )}
            {selected && <Details watch={rows.find(({ id }) => id === selected)} onClose={() => select(undefined)} />}
          </>
        )}
      </Loaded>
    </>
  );
}

function Groups({ groups, onOpen }: { groups: v1.WatcherGroup[]; onOpen(group: v1.WatcherGroup): void }) {
  const clients = !!groups[0].client;
  return (
    <Table
      label="Groups"
      rows={groups}
      rowKey={(group) => group.client?.address ?? `${escapeBytes(group.key)}\n${escapeBytes(group.range_end)}`}
      onSelect={onOpen}
      columns={[
        clients
          ? { title: "Client", grow: 2, cell: (group) => <Address client={group.client} /> }
          : { title: "Key or range", cell: (group) => <WatchedRange of={group} /> },
        clients &&
          groups.some((group) => group.client?.user) && {
            title: "User",
            cell: (group) => <OptionalText text={group.client?.user} />,
          },
        clients && { title: "User agent", grow: 2, cell: (group) => <OptionalText text={group.client?.user_agent} /> },
        {
          title: "Watches",
          width: 96,
          numeric: true,
          cell: (group) => formatCount(group.watchers),
          sortBy: (group) => group.watchers,
        },
        {
          title: "Lagging",
          width: 96,
          numeric: true,
          cell: (group) => formatCount(group.lagging),
          sortBy: (group) => group.lagging,
        },
        {
          title: "Events sent",
          width: 112,
          numeric: true,
          cell: (group) => formatCount(group.events_sent),
          sortBy: (group) => group.events_sent,
        },
        {
          title: "Revisions behind",
          width: 144,
          numeric: true,
          cell: (group) => <Lag revisions={group.revisions_behind} />,
          sortBy: (group) => group.revisions_behind,
        },
      ]}
    />
  );
}

function Details({ watch, onClose }: { watch?: v1.WatcherState; onClose(): void }) {
  const [cancelling, setCancelling] = useState(false);
  if (!watch)
    return (
      <SidePanel title="Watch" onClose={onClose}>
        <Empty icon={EyeOff} title="This watch is not in the list">
          It has ended, or a filter hides it.
        </Empty>
      </SidePanel>
    );
  const actions = (
    <>
      <Button onClick={() => goTo("watchers", { tab: "connections", filter: watch.client?.address })}>
        Show the connection
      </Button>
      <Button variant="danger" onClick={() => setCancelling(true)}>
        Cancel watch
      </Button>
    </>
  );
  return (
    <SidePanel title="Watch" actions={actions} onClose={onClose}>
      <Facts
        items={[
          [watch.truncated ? "Start of the key" : "Key or range", <WatchedRange key="" of={watch} wrap />],
          ["Revisions behind", <Lag key="" revisions={watch.revisions_behind} />],
          ["Events sent", formatCount(watch.events_sent)],
          ["Started", formatDateTime(watch.started_unix_millis)],
          ["Client", <Address key="" client={watch.client} through={watch.through} />],
          ["User", <OptionalText key="" text={watch.client?.user} />],
          ["User agent", <OptionalText key="" text={watch.client?.user_agent} />],
          ["Member", <ServingMember key="" row={watch} />],
          watch.shard > 0n && ["Shard", `${watch.shard}`],
          [
            "ID",
            <span key="" className="mono wrap">
              {watch.id}
            </span>,
          ],
        ]}
      />
      {cancelling && (
        <ActionDialog
          title="Cancel this watch?"
          action="End the watch"
          danger
          command={["watchers", "cancel", watch.id]}
          run={() => call("Inspection/CancelWatch", { id: watch.id }).then(onClose)}
          done="The watch is cancelled."
          onClose={() => setCancelling(false)}
        >
          <WatchedRange of={watch} wrap />
          <p>
            The client gets no further events of this watch{watch.shard > 0n && ", from any shard"}. It is told the
            reason, and may watch again. etcd's Go client closes the channel without an error, so its program may not
            notice.
          </p>
        </ActionDialog>
      )}
    </SidePanel>
  );
}
