import { unreachableSince, useCall, useObserved } from "../api";
import { Badge, useKeyspace } from "../ui";

export function HealthBadge() {
  const unreachable = useObserved(unreachableSince) !== undefined;
  const { data } = useCall("Maintenance/Status", {}, { keyspace: useKeyspace(), everyMillis: 3000 });
  if (unreachable) return <Badge tone="danger">Unreachable</Badge>;
  if (!data) return null;
  return data.errors.length > 0 ? <Badge tone="danger">Unhealthy</Badge> : <Badge tone="ok">Healthy</Badge>;
}
