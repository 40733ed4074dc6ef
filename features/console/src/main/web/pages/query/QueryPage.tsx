import { Search } from "lucide-static";
import { Page, registerPage, Tabs, useParam } from "../../ui";
import { GroupsView } from "./GroupsView";
import { HitsView } from "./HitsView";
import { IndexTab } from "./IndexTab";
import { SeriesTab } from "./SeriesTab";
import "./query.css";

const TABS = [
  { value: "search", label: "Search", content: <IndexTab view={HitsView} /> },
  { value: "analytics", label: "Analytics", content: <IndexTab view={GroupsView} /> },
  { value: "series", label: "Time series", content: <SeriesTab /> },
];

function QueryPage() {
  const [name, setTab] = useParam("tab", "search");
  const tab = TABS.find((each) => each.value === name) ?? TABS[0];
  return (
    <Page title="Query" description="Find and summarize data by its content. A query sees all acknowledged writes.">
      <Tabs label="Kind of query" options={TABS} value={tab.value} onChange={setTab}>
        {tab.content}
      </Tabs>
    </Page>
  );
}

registerPage({ path: "query", title: "Query", group: "Data", order: 15, icon: Search, component: QueryPage });
