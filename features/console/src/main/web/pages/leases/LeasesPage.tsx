import { Timer } from "lucide-static";
import { useCall } from "../../api";
import { Empty, Page, Panel, registerPage, Tabs, useBytesParam, useParam, useSetParams } from "../../ui";
import { LeaseDetails } from "./LeaseDetails";
import { LeaseTable } from "./LeaseTable";
import { LockDetails } from "./LockDetails";
import { LockTable } from "./LockTable";
import { parseLeaseId } from "./model";

const TABS = [
  { value: "leases", label: "Leases" },
  { value: "locks", label: "Locks and elections" },
];

function LeasesPage() {
  const [tab] = useParam("tab", "leases");
  const lease = parseLeaseId(useParam("lease")[0]);
  const [lock] = useBytesParam("lock");
  const setParams = useSetParams();
  const session = useCall("Inspection/DescribeSession", {});
  const close = () => setParams({ lease: undefined, lock: undefined });
  return (
    <Page fill title="Leases and locks" description="A lease deletes its keys unless its client renews it in time.">
      {session.data?.shards ? (
        <Panel>
          <Empty icon={Timer} title="Each shard has its own list of leases">
            For a sharded keyspace, use <code>concord --keyspace=NAME lease list</code>.
          </Empty>
        </Panel>
      ) : (
        <Tabs
          label="Kind"
          options={TABS}
          value={tab}
          onChange={(next) =>
            setParams({
              tab: next === "leases" ? undefined : next,
              filter: undefined,
              lease: undefined,
              lock: undefined,
            })
          }
        >
          <Panel flush fill>
            {tab === "locks" ? <LockTable selected={lock} /> : <LeaseTable selected={lease} />}
          </Panel>
        </Tabs>
      )}
      {lease !== undefined ? (
        <LeaseDetails key={lease} id={lease} onClose={close} />
      ) : (
        lock && <LockDetails prefix={lock} onClose={close} />
      )}
    </Page>
  );
}

registerPage({
  path: "leases",
  title: "Leases and locks",
  group: "Data",
  order: 30,
  icon: Timer,
  component: LeasesPage,
  actions: [{ title: "Show locks and elections", params: { tab: "locks" } }],
});
