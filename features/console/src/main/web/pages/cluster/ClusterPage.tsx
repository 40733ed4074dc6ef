import { Plus, Scale, Server } from "lucide-static";
import { useEffect, useState } from "react";
import { knownDiagnosis } from "../../api";
import { formatId, plural } from "../../formats";
import { Button, Loaded, Notice, Page, registerPage, Skeleton, useParam, useSetParams } from "../../ui";
import { MemberCards } from "./MemberCards";
import { MemberPanel } from "./MemberPanel";
import { AddDialog, type Joining, StartDialog } from "./membership";
import { type Cluster, isUp, useCluster, whyFrozen } from "./model";
import { BalanceDialog } from "./placement";
import { ShardMatrix } from "./ShardMatrix";
import { ShardPanel } from "./ShardPanel";
import "./cluster.css";

registerPage({
  path: "cluster",
  title: "Cluster",
  group: "Cluster",
  order: 10,
  icon: Server,
  component: ClusterPage,
  actions: [
    { title: "Add a member", params: { action: "add" } },
    { title: "Balance the members", params: { action: "balance" } },
  ],
});

function ClusterPage() {
  const query = useCluster();
  const [, setAction] = useParam("action");
  const cluster = query.data;
  const frozen = cluster ? whyFrozen(cluster) : "The cluster is not loaded.";
  return (
    <Page
      title="Cluster"
      description={
        cluster
          ? `${cluster.members.filter(isUp).length} of ${plural(cluster.members.length, "member")} up. Cluster ${formatId(cluster.cluster_id)}.`
          : "The members, and the replicas on each."
      }
      actions={
        <>
          <Button
            icon={Scale}
            disabledReason={frozen || (cluster?.shard_count === 1 && "There is no keyspace besides default.")}
            onClick={() => setAction("balance")}
          >
            Balance
          </Button>
          <Button variant="primary" icon={Plus} disabledReason={frozen} onClick={() => setAction("add")}>
            Add member
          </Button>
        </>
      }
    >
      <Loaded query={query} skeleton={<ClusterSkeleton />}>
        {(loaded) => <ClusterView cluster={loaded} />}
      </Loaded>
    </Page>
  );
}

function ClusterView({ cluster }: { cluster: Cluster }) {
  const [memberId] = useParam("member");
  const [shardId] = useParam("shard");
  const [action, setAction] = useParam("action");
  const [joining, setJoining] = useState<Joining>();
  const setParams = useSetParams();
  const select = (selection: { member?: string; shard?: bigint }) =>
    setParams({ member: undefined, shard: undefined, action: undefined, ...selection });
  const closeDialog = () => setAction(undefined);
  const member = cluster.members.find((each) => formatId(each.id) === memberId);
  const shard = cluster.shards.find((each) => String(each.id) === shardId);
  const frozen = whyFrozen(cluster);
  // The verdict in the top bar must not contradict the cards until its next poll.
  useEffect(() => knownDiagnosis.get().reload(), [cluster.leader, cluster.members.map((each) => each.state).join()]);
  return (
    <div className="cluster-view">
      {frozen && (
        <Notice tone="danger" title={frozen}>
          This page shows the reports of the members that answer. Changes are possible again when a majority of the
          voters runs and has a leader.
        </Notice>
      )}
      <MemberCards cluster={cluster} selected={memberId} onSelect={(each) => select({ member: formatId(each.id) })} />
      <ShardMatrix cluster={cluster} selected={shardId} onSelect={(each) => select({ shard: each.id })} />
      {member && <MemberPanel key={memberId} cluster={cluster} member={member} onClose={() => select({})} />}
      {shard && !member && <ShardPanel key={shardId} cluster={cluster} shard={shard} onClose={() => select({})} />}
      {action === "balance" && <BalanceDialog onClose={closeDialog} />}
      {(action === "add" || (action === "replace" && member)) && (
        <AddDialog
          cluster={cluster}
          replaced={action === "replace" ? member : undefined}
          onAdded={setJoining}
          onClose={closeDialog}
        />
      )}
      {joining && <StartDialog joining={joining} onClose={() => setJoining(undefined)} />}
    </div>
  );
}

function ClusterSkeleton() {
  return (
    <>
      <div className="cluster-cards">
        {[0, 1, 2].map((index) => (
          <div key={index} className="panel">
            <Skeleton height={148} />
          </div>
        ))}
      </div>
      <div className="panel">
        <Skeleton />
      </div>
    </>
  );
}
