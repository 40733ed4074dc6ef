import { LayoutDashboard, Lock } from "lucide-static";
import { loginPrompt, useCall, useDiagnosis, useLoad } from "../../api";
import { escapeText, formatId, plural } from "../../formats";
import {
  Button,
  Empty,
  href,
  Loaded,
  Page,
  Panel,
  registerPage,
  Skeleton,
  TimeSpanChoice,
  useTimeSpan,
} from "../../ui";
import { Health } from "./Health";
import { LoadCharts, LoadSkeleton, LoadStats } from "./load";
import { RecentEvents } from "./RecentEvents";
import "./overview.css";

registerPage({ path: "overview", title: "Overview", order: 0, icon: LayoutDashboard, component: OverviewPage });

const MAX_EVENTS = 200;

function OverviewPage() {
  const diagnosis = useDiagnosis();
  const { error } = diagnosis;
  const refused = error?.code === "PERMISSION_DENIED" || (error?.needsLogin && !diagnosis.data);
  return refused ? <NotRoot /> : <ClusterOverview />;
}

function ClusterOverview() {
  const diagnosis = useDiagnosis();
  const load = useLoad(useTimeSpan());
  const events = useCall("Inspection/Events", { limit: MAX_EVENTS }, { everyMillis: 3000 });
  const cluster = diagnosis.data?.cluster;
  const summary = cluster && [
    `Cluster ${formatId(cluster.cluster_id)}`,
    plural(cluster.members.length, "member"),
    plural(cluster.keyspace_count, "keyspace"),
    plural(cluster.shard_count, "shard"),
  ];
  return (
    <Page
      title="Overview"
      description={summary?.join(" · ") ?? "The health and the load of the cluster."}
      actions={<TimeSpanChoice />}
    >
      <Panel flush>
        <Loaded query={diagnosis} skeleton={<Skeleton height={36} />}>
          {(data) => <Health diagnosis={data} stale={diagnosis.error !== undefined} />}
        </Loaded>
      </Panel>
      <Loaded query={load} skeleton={<LoadSkeleton />}>
        {(history) => (
          <>
            <LoadStats history={history} />
            <LoadCharts history={history} events={events.data?.events ?? []} />
            {history.silent.length > 0 && (
              <p className="faint small wrap">
                The newest figures lack{" "}
                {history.silent
                  .map(({ id, name, message }) => escapeText(`${name || formatId(id)} (${message})`))
                  .join(", ")}
                .
              </p>
            )}
          </>
        )}
      </Loaded>
      <RecentEvents query={events} />
    </Page>
  );
}

function NotRoot() {
  const actions = (
    <div className="row">
      <a className="button button-primary" href={href("keys")}>
        Show your keys
      </a>
      <Button onClick={() => loginPrompt.set("default")}>Log in as root</Button>
    </div>
  );
  return (
    <Page title="Overview" description="The health and the load of the cluster." fill>
      <Panel fill>
        <Empty icon={Lock} title="This page is for operators" action={actions}>
          It needs a user with the role root in the keyspace default.
        </Empty>
      </Panel>
    </Page>
  );
}
