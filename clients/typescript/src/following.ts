// Endpoints that follow the members of the cluster.

import type { Calls } from "./calls.js";
import { type Endpoint, isLoopback, parseEndpoint } from "./endpoints.js";
import type { Member } from "./member.js";
import { Cluster, type Member as Listed } from "./proto/etcd/rpc_pb.js";
import { sleep } from "./waiting.js";

const ANY_HOST = /^(0\.0\.0\.0|[0:]*:[0:]*)$/;

/** Updates the members of the router in each period, until the client is closed. */
export async function followMembers(
  calls: Calls,
  periodMillis: number,
  connect: (endpoint: Endpoint) => Member,
): Promise<never> {
  const { router } = calls;
  const given = router.members.map((member) => member.endpoint);
  const followed = new Map<string, Member>();
  for (;;) {
    const list = await calls.send("read", Cluster.method.memberList, { linearizable: true }, {}).catch(() => undefined);
    calls.life.signal.throwIfAborted();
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
    await sleep(periodMillis, calls.life.signal, { keepsProcess: false });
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
