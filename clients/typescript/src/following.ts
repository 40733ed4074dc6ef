// Endpoints that follow the members of the cluster.

import { type Endpoint, isLoopback, parseEndpoint } from "./endpoints.js";
import type { Member } from "./member.js";
import type { Member as Listed, MemberListResponse } from "./proto/etcd/rpc_pb.js";
import type { Router } from "./router.js";
import { sleep } from "./waiting.js";

const ANY_HOST = /^(0\.0\.0\.0|[0:]*:[0:]*)$/;

/** Updates the members of the router in each period, until `signal` is aborted. */
export async function followMembers(
  router: Router,
  listMembers: () => Promise<MemberListResponse>,
  periodMillis: number,
  connect: (endpoint: Endpoint) => Member,
  signal: AbortSignal,
): Promise<never> {
  const given = router.members.map((member) => member.endpoint);
  const followed = new Map<string, Member>();
  for (;;) {
    const list = await listMembers().catch(() => undefined);
    signal.throwIfAborted();
    if (list?.members.length) {
      const wanted = usableEndpoints(list.members, given);
      for (const [id, member] of followed) {
        if (wanted.has(id)) continue;
        followed.delete(id);
        router.members = router.members.filter((other) => other !== member);
        member.retire();
      }
      for (const [id, endpoint] of wanted) {
        if (followed.has(id)) continue;
        const member = connect(endpoint);
        followed.set(id, member);
        router.members = [...router.members, member];
      }
    }
    await sleep(periodMillis, signal, { keepsProcess: false });
  }
}

function usableEndpoints(members: Listed[], given: Endpoint[]): Map<string, Endpoint> {
  const identify = ({ secure, address }: Endpoint) => `${secure} ${address}`;
  const [needsTls, local] = [given.some((each) => each.secure), given.some(isLoopback)];
  const usable = new Map<string, Endpoint>();
  for (const url of members.flatMap((each) => (each.isLearner || !each.name ? [] : each.clientURLs))) {
    const endpoint = parseEndpoint(url, needsTls);
    if (!endpoint?.host || ANY_HOST.test(endpoint.host)) continue;
    if ((endpoint.secure || !needsTls) && (local || !isLoopback(endpoint))) usable.set(identify(endpoint), endpoint);
  }
  for (const endpoint of given) usable.delete(identify(endpoint));
  return usable;
}
