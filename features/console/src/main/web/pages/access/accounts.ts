import { call, type etcd, type Query, useQuery } from "../../api";
import { escapeText } from "../../formats";

/** The user and the role that may do everything. The role need not exist to be granted. */
export const ROOT = "root";

/** Each user and each role costs one call, so only this many of them are read. */
const MAX_DETAILS = 200;

export interface Accounts {
  userNames: string[];
  roleNames: string[];
  /** The roles of users. If there are many users, only of the first that match the filter, and of `root`. */
  users: Map<string, string[]>;
  /** The permissions of roles, with the same limit. */
  roles: Map<string, etcd.Permission[]>;
}

export function matchesName(name: string, filter: string): boolean {
  return escapeText(name).toLowerCase().includes(filter.trim().toLowerCase());
}

export function useAccounts(filter: string): Query<Accounts> {
  const names = useQuery(["account names"], async (signal) => {
    const [{ users }, { roles }] = await Promise.all([
      call("Auth/UserList", {}, { signal }),
      call("Auth/RoleList", {}, { signal }),
    ]);
    return { users, roles };
  });
  const wanted = (all: string[] = []) =>
    all.length <= MAX_DETAILS
      ? all
      : [
          ...all.filter((name) => matchesName(name, filter)).slice(0, MAX_DETAILS),
          ...all.filter((name) => name === ROOT),
        ];
  const users = wanted(names.data?.users);
  const roles = wanted(names.data?.roles);
  const details = useQuery(
    ["accounts", users, roles, names.updatedAt],
    async (signal) => ({
      userNames: names.data?.users ?? [],
      roleNames: names.data?.roles ?? [],
      users: await readEach(users, async (name) => (await call("Auth/UserGet", { name }, { signal })).roles),
      roles: await readEach(roles, async (role) => (await call("Auth/RoleGet", { role }, { signal })).perm),
    }),
    { enabled: names.data !== undefined, keepPrevious: true },
  );
  return names.error ? { ...details, error: names.error, reload: names.reload } : details;
}

/** Leaves out the names that were deleted since their list was read. */
async function readEach<T>(names: string[], read: (name: string) => Promise<T>): Promise<Map<string, T>> {
  const entries = await Promise.all(
    names.map((name) =>
      read(name).then(
        (value): [string, T][] => [[name, value]],
        (error) => {
          if (/name not found/.test(error.message)) return [];
          throw error;
        },
      ),
    ),
  );
  return new Map(entries.flat());
}
