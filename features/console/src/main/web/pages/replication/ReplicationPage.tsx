import { ArrowLeftRight } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { formatCount, formatDuration } from "../../formats";
import { Button, Empty, Loaded, Notice, Page, Panel, registerPage, Stat, Stats, UserText, useParam } from "../../ui";
import { PairDialog } from "./dialogs";
import { Datacenters, LostChanges, StandbyShards } from "./tables";

registerPage({
  path: "replication",
  title: "Replication",
  group: "Cluster",
  order: 15,
  icon: ArrowLeftRight,
  component: ReplicationPage,
});

const ROLES: Record<v1.PairStatus["role"], { name: string; meaning: string; actions: string[] }> = {
  ALONE: { name: "Alone", meaning: "", actions: ["Follow"] },
  PRIMARY: { name: "Primary", meaning: "accepts writes", actions: ["Switchover", "Detach"] },
  STANDBY: { name: "Standby", meaning: "copies the primary", actions: ["Switchover", "Failover", "Detach"] },
  FENCED: { name: "Fenced", meaning: "replaced by a failover", actions: ["Follow"] },
  YIELDING: { name: "Yielding", meaning: "hands over to the standby", actions: [] },
  PROMOTING: { name: "Promoting", meaning: "takes over", actions: ["Failover"] },
};

function ReplicationPage() {
  const query = useCall("Standby/Status", {}, { everyMillis: 1000 });
  const [action, setAction] = useParam("action");
  const status = query.data;
  return (
    <Page
      title="Replication"
      description="The standby of this cluster, and what the loss of a datacenter would stop."
      actions={
        status &&
        (status.waiting ? ["Follow", "Detach"] : ROLES[status.role].actions).map((name) => (
          <Button key={name} onClick={() => setAction(name.toLowerCase())}>
            {name}
          </Button>
        ))
      }
    >
      {status?.warnings.map((warning) => (
        <Notice key={warning} tone="warning" title="Replication is at risk">
          <UserText text={warning} />
        </Notice>
      ))}
      <Loaded query={query}>{(loaded) => <Pair status={loaded} />}</Loaded>
      {status && status.shards.length > 0 && <StandbyShards shards={status.shards} />}
      {status?.role === "FENCED" && <LostChanges />}
      <Datacenters />
      {status && <PairDialog key={action} action={action} status={status} onClose={() => setAction(undefined)} />}
    </Page>
  );
}

function Pair({ status }: { status: v1.PairStatus }) {
  if (status.waiting)
    return (
      <Notice tone="warning" title="This new cluster serves nobody">
        <UserText text={status.problem} />
      </Notice>
    );
  if (status.role === "ALONE")
    return (
      <Panel>
        <Empty title="No standby cluster">
          Start both clusters with <code>--peer-cluster</code>. Then choose Follow on the empty one.
        </Empty>
      </Panel>
    );
  const role = ROLES[status.role];
  const fenced = status.fence_millis > 0n;
  return (
    <div className="stack">
      {status.problem && (
        <Notice tone="warning" title="Replication has a problem">
          <UserText text={status.problem} />
        </Notice>
      )}
      <Stats>
        <Stat label="This cluster" value={role.name} detail={role.meaning} />
        <Stat
          label="Other cluster"
          value={<UserText text={status.peer} />}
          detail={
            status.silent_millis === undefined
              ? "no response yet"
              : `answered ${formatDuration(status.silent_millis)} ago`
          }
        />
        <Stat
          label="Lag"
          value={status.lag_millis === undefined ? undefined : formatDuration(status.lag_millis)}
          detail={
            status.role === "STANDBY" && !status.complete ? "the first copy runs" : "a failover loses at most this"
          }
        />
        <Stat
          label="Fence"
          value={fenced ? formatDuration(status.fence_millis) : "None"}
          detail={fenced ? "then a lone primary stops" : "a lone primary continues"}
        />
        <Stat label="Generation" value={formatCount(status.generation)} detail="grows with each new primary" />
      </Stats>
    </div>
  );
}
