import { asApiError, call, knownKeyspaces, knownMembers, probeMember, useQuery } from "../api";
import { useKeyspace } from "../ui";

/** Keeps the shared facts current: whether the member answers, the members, and the keyspaces. */
export function useClusterFacts(): void {
  const keyspace = useKeyspace();
  useQuery([], probeMember, { everyMillis: 1000 });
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
}
