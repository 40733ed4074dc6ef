import { Gauge } from "lucide-static";
import { useCall } from "../../api";
import { escapeText, formatId } from "../../formats";
import { Columns, Notice, Page, registerPage, TimeSpanChoice, useParam } from "../../ui";
import { HeatMap } from "./HeatMap";
import { HotKeys, HotPrefixes } from "./HotSpots";
import { MemberCharts } from "./MemberCharts";
import { MethodLatency } from "./MethodLatency";
import { SlowRequests } from "./SlowRequests";
import { ORDERS, POLL_MILLIS } from "./spots";
import "./performance.css";

registerPage({
  path: "performance",
  title: "Performance",
  group: "Cluster",
  order: 20,
  icon: Gauge,
  component: PerformancePage,
});

function PerformancePage() {
  const [chosen, choose] = useParam("order", "calls");
  const order = ORDERS.find(({ value }) => value === chosen) ?? ORDERS[0];
  const hot = useCall(
    "Inspection/HotKeys",
    { order: order.request, limit: 100 },
    { everyMillis: POLL_MILLIS, keepPrevious: true },
  );
  const silent = hot.data?.silent ?? [];
  return (
    <Page
      title="Performance"
      description="Find the method, key, client or member behind load and delay."
      actions={<TimeSpanChoice />}
    >
      {silent.length > 0 && (
        <Notice tone="warning" title="The figures are incomplete.">
          No response from{" "}
          {escapeText(
            silent
              .map(({ id, name }) => name || formatId(id))
              .sort()
              .join(", "),
          )}
          .
        </Notice>
      )}
      <MemberCharts />
      <Columns minWidth={480}>
        <HotKeys query={hot} order={order} onOrder={choose} />
        <HotPrefixes query={hot} order={order} />
      </Columns>
      <HeatMap query={hot} order={order} />
      <SlowRequests />
      <MethodLatency />
    </Page>
  );
}
