import { useEffect, useLayoutEffect, useRef } from "react";
import {
  asApiError,
  call,
  knownDiagnosis,
  knownKeyspaces,
  knownMembers,
  knownSession,
  loginFor,
  probeMember,
  refreshAll,
  reportRefusedToken,
  useObserved,
  useQuery,
  userChanges,
} from "../api";
import { encodeRequest } from "../api/codec";
import { useKeyspace } from "../ui";

/** Keeps the shared facts current: whether the member answers, the session, the health, the members and the keyspaces. */
export function useClusterFacts(showsFindings: boolean): { keyspaceIsMissing: boolean } {
  const keyspace = useKeyspace();
  const user = useObserved(userChanges);
  useQuery([], probeMember, { everyMillis: 1000 });

  const session = useQuery(
    [keyspace, user],
    async (signal) => {
      const token = loginFor(keyspace)?.token;
      try {
        const answer = await call("Inspection/DescribeSession", {}, { keyspace, signal });
        if (answer.authentication && !answer.user) reportRefusedToken(keyspace, token);
        return answer;
      } catch (error) {
        // A closed or sharded keyspace refuses callers without a user of `default`.
        if (asApiError(error).code === "PERMISSION_DENIED") reportRefusedToken(keyspace, token);
        throw error;
      }
    },
    { everyMillis: 5000 },
  );
  const current = session.error && !session.error.transient ? undefined : session.data;
  useLayoutEffect(() => knownSession.set(current), [current]);

  // Views depend on the permissions, and a refused query has stopped.
  const rights = current && encodeRequest([current.authentication, current.root, current.permissions]);
  const lastRights = useRef(rights);
  useEffect(() => {
    if (rights && lastRights.current && rights !== lastRights.current) refreshAll();
    lastRights.current = rights ?? lastRights.current;
  }, [rights]);

  const { data, error, updatedAt, reload } = useQuery([user], (signal) => call("Inspection/Diagnose", {}, { signal }), {
    everyMillis: showsFindings ? 1500 : 3000,
  });
  useEffect(() => knownDiagnosis.set({ data, error, updatedAt, reload }), [data, error, updatedAt, reload]);

  useQuery(
    [keyspace],
    async (signal) => {
      const { members, header } = await call("Cluster/MemberList", {}, { keyspace, signal });
      members.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
      knownMembers.set({ members, self: members.find((member) => member.ID === header?.member_id) });
    },
    { everyMillis: 10_000 },
  );
  useQuery(
    [],
    async (signal) => {
      try {
        knownKeyspaces.set((await call("Keyspaces/List", {}, { signal })).keyspaces);
      } catch (error) {
        if (!signal.aborted && !asApiError(error).transient) knownKeyspaces.set(undefined);
        throw error;
      }
    },
    { everyMillis: 15_000 },
  );
  return { keyspaceIsMissing: session.error?.code === "NOT_FOUND" };
}
