import { Eye } from "lucide-static";
import { Page, Panel, registerPage, Tabs, useParam, useSetParams } from "../../ui";
import { Connections } from "./Connections";
import { Watches } from "./Watches";

registerPage({
  path: "watchers",
  title: "Watchers",
  group: "Cluster",
  order: 30,
  icon: Eye,
  component: WatchersPage,
  actions: [
    { title: "Show lagging watches", params: { lagging: "1" } },
    { title: "Show connections", params: { tab: "connections" } },
  ],
});

const TABS = [
  { value: "watches", label: "Watches" },
  { value: "connections", label: "Connections" },
];

function WatchersPage() {
  const tab = useParam("tab")[0] === "connections" ? "connections" : "watches";
  const setParams = useSetParams();
  const change = (next: string) =>
    setParams({ tab: next === "watches" ? undefined : next, id: undefined, order: undefined });
  return (
    <Page
      title="Watchers"
      description="The watches of this keyspace, and the connections of clients to all members."
      fill
    >
      <Tabs label="Lists" options={TABS} value={tab} onChange={change}>
        <Panel flush fill>
          {tab === "watches" ? <Watches /> : <Connections />}
        </Panel>
      </Tabs>
    </Page>
  );
}
