// The state that all calls share: the selected keyspace, the logins, and whether the member answers.
import { Observable } from "./observable";

export const DEFAULT_KEYSPACE = "default";

export interface Login {
  user: string;
  /** Absent after the token has expired. */
  token?: string;
}

const STORAGE_KEY = "concordkv.logins";

function storedLogins(): Map<string, Login> {
  try {
    return new Map(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]"));
  } catch {
    return new Map();
  }
}

/** The login of each keyspace. It lasts as long as the tab. */
export const logins = new Observable(storedLogins());

/** Counts logouts and changes of the user. Each one discards the state of the page. */
export const userChanges = new Observable(0);

/** The keyspace whose login dialog is open. */
export const loginPrompt = new Observable<string | undefined>(undefined);

/** Keyspaces whose login dialog the user has closed. It opens again only on request. */
export const declinedLogins = new Set<string>();

/** The time since which the member of this page gives no answer. */
export const unreachableSince = new Observable<number | undefined>(undefined);

/** Counts the calls of `refreshAll`. */
export const refreshes = new Observable(0);

/** Loads all queries again, as after a change. */
export function refreshAll(): void {
  refreshes.set(refreshes.get() + 1);
}

export function reportReachable(reachable: boolean): void {
  const since = unreachableSince.get();
  unreachableSince.set(reachable ? undefined : (since ?? Date.now()));
  if (reachable && since !== undefined) refreshAll();
}

export function addressParams(): URLSearchParams {
  const start = location.hash.indexOf("?");
  return new URLSearchParams(start < 0 ? "" : location.hash.slice(start));
}

export function selectedKeyspace(): string {
  return addressParams().get("keyspace") || DEFAULT_KEYSPACE;
}

/** Closed and sharded keyspaces admit the root of `default`, so its login serves a keyspace without one. */
export function loginFor(keyspace: string): Login | undefined {
  return logins.get().get(keyspace) ?? logins.get().get(DEFAULT_KEYSPACE);
}

function store(all: Map<string, Login>): void {
  logins.set(all);
  try {
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify([...all]));
  } catch {
    // Without storage, a login lasts until the page is loaded again.
  }
}

export function setLogin(keyspace: string, login: Login): void {
  const previous = logins.get().get(keyspace);
  store(new Map(logins.get()).set(keyspace, login));
  if (previous && previous.user !== login.user) userChanges.set(userChanges.get() + 1);
}

/** Forgets the tokens of all keyspaces. */
export function forgetLogins(): void {
  store(new Map());
  declinedLogins.clear();
  userChanges.set(userChanges.get() + 1);
  refreshAll();
}

/** Forgets a token that the server refused, and asks for a login if the user works in this keyspace. */
export function reportRefusedToken(keyspace: string, token: string | undefined): void {
  if (loginFor(keyspace)?.token !== token) return;
  const own = logins.get().get(keyspace);
  if (own?.token) setLogin(keyspace, { user: own.user });
  if (keyspace === selectedKeyspace() && !declinedLogins.has(keyspace)) loginPrompt.set(loginPrompt.get() ?? keyspace);
}
