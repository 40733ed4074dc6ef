// The members as cards, in boxes of their datacenter and zone.
import { Building2, MapPin } from "lucide-static";
import type { ReactNode } from "react";
import { escapeText, formatAge, formatCount, formatId, formatSize, plural } from "../../formats";
import { Badge, Icon, MemberName, Meter, UserText } from "../../ui";
import { MemberRole, MemberState } from "./badges";
import { type Cluster, groupBy, isUp, type Member, spareVoters } from "./model";

interface CardsProps {
  cluster: Cluster;
  selected: string;
  onSelect(member: Member): void;
}

export function MemberCards(props: CardsProps) {
  const cards = (members: Member[]) => (
    <div className="cluster-cards">
      {members.map((member) => (
        <MemberCard key={formatId(member.id)} {...props} member={member} />
      ))}
    </div>
  );
  return (
    <section aria-label="Members">
      <Sites
        label="datacenter"
        members={props.cluster.members}
        badge={(inside) => <SiteRisk cluster={props.cluster} inside={inside} />}
      >
        {(inDatacenter) => (
          <Sites label="zone" members={inDatacenter}>
            {cards}
          </Sites>
        )}
      </Sites>
    </section>
  );
}

/** One box for each value of a label; none if no member has the label. */
function Sites({
  label,
  members,
  badge,
  children,
}: {
  label: "datacenter" | "zone";
  members: Member[];
  badge?(members: Member[]): ReactNode;
  children(members: Member[]): ReactNode;
}) {
  const groups = groupBy(members, label);
  if (groups.every((group) => group.value === "")) return children(members);
  return (
    <div className="cluster-sites">
      {groups.map(({ value, members: inside }) => (
        <section
          key={value}
          className={`cluster-site cluster-${label}`}
          style={{ flexGrow: inside.length, flexBasis: inside.length * (label === "zone" ? 224 : 250) }}
          aria-label={value ? `${label} ${escapeText(value)}` : `no ${label}`}
        >
          <header className="row small">
            <Icon of={label === "zone" ? MapPin : Building2} size={12} />
            <span className="faint">{value ? label : `no ${label}`}</span>
            <strong className="row grow">{value && <UserText text={value} />}</strong>
            {groups.length > 1 && badge?.(inside)}
            <span className="faint number">
              {inside.filter(isUp).length} of {inside.length} up
            </span>
          </header>
          {children(inside)}
        </section>
      ))}
    </div>
  );
}

/** Warns if shards have their quorum only with the members of this datacenter. */
function SiteRisk({ cluster, inside }: { cluster: Cluster; inside: Member[] }) {
  const without = { ...cluster, members: cluster.members.filter((member) => !inside.includes(member)) };
  const count = cluster.shards.filter(
    (shard) => spareVoters(cluster, shard) >= 0 && spareVoters(without, shard) < 0,
  ).length;
  return count > 0 && <Badge tone="warning">Its loss stops {plural(count, "shard")}</Badge>;
}

function MemberCard({ cluster, member, selected, onSelect }: CardsProps & { member: Member }) {
  const { report } = member;
  const address = member.client_urls[0] ?? member.peer_urls[0] ?? "";
  return (
    <button
      type="button"
      className={`cluster-card ${member.state === "DOWN" ? "cluster-card-down" : ""}`}
      aria-pressed={selected === formatId(member.id)}
      onClick={() => onSelect(member)}
    >
      <span className="row">
        <strong className="row grow cluster-card-name">
          <MemberName id={member.id} name={member.name} />
        </strong>
        <MemberState member={member} />
      </span>
      <span className="row small faint">
        <span className="row grow mono">
          <UserText text={address.replace(/^http:\/\//, "")} />
        </span>
        {member.draining && <Badge tone="warning">Draining</Badge>}
        <MemberRole cluster={cluster} member={member} />
      </span>
      {report ? (
        <>
          <span className="cluster-figures">
            <Figure name="Replicas">{formatCount(member.replicas)}</Figure>
            <Figure name="Leads">{formatCount(member.leaders)}</Figure>
            <Figure name="Lag" hint="Log entries behind the most advanced replica">
              {member.lag_entries === undefined ? "–" : formatCount(member.lag_entries)}
            </Figure>
            <Figure name="Watchers">{formatCount(report.watchers)}</Figure>
          </span>
          {report.disk_free_bytes >= 0n && (
            <Meter
              label="Data against the space that it can use"
              part={
                Number(report.disk_used_bytes) / Math.max(1, Number(report.disk_used_bytes + report.disk_free_bytes))
              }
            />
          )}
          <span className="row small muted number">
            <span className="grow truncate">Data {formatSize(report.disk_used_bytes)}</span>
            {report.disk_free_bytes >= 0n && <span>{formatSize(report.disk_free_bytes)} free</span>}
          </span>
          <span className="row small faint number">
            <span className="row grow">
              <UserText text={`Version ${report.version}`} />
            </span>
            <span className="cluster-extra">up {formatAge(report.uptime_seconds * 1000n)}</span>
          </span>
        </>
      ) : (
        <span className="cluster-card-note muted wrap">{whyNoReport(cluster, member)}</span>
      )}
    </button>
  );
}

function Figure({ name, hint, children }: { name: string; hint?: string; children: ReactNode }) {
  return (
    <span title={hint}>
      <span className="small faint">{name}</span>
      <span className="number truncate">{children}</span>
    </span>
  );
}

export function whyNoReport(cluster: Cluster, member: Member): string {
  if (member.state === "UNSTARTED") return "It was added, and has never run. Start it, or remove it.";
  if (member.state === "DOWN")
    return `No member has a connection to it. ${plural(member.replicas, "replica is", "replicas are")} missing until it runs again.`;
  if (member.type === "WITNESS") return "A witness votes, but has no data and sends no report.";
  const silence = cluster.silent.find((each) => each.id === member.id);
  return `It has a peer connection, but has sent no report: ${escapeText(silence?.message ?? "unknown cause")}.`;
}
