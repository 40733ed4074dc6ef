// Unsaved input. It stays while the user looks at other keys and pages, and ends with a logout.
import { Observable, useObserved } from "./observable";
import { selectedKeyspace, userChanges } from "./session";

const drafts = new Observable(new Map<string, unknown>());

userChanges.subscribe(() => drafts.set(new Map()));
window.addEventListener("beforeunload", (event) => drafts.get().size > 0 && event.preventDefault());

/** The draft with this name in the selected keyspace. Undefined means that there is none. */
export function useDraft<T>(name: string): [T | undefined, (draft: T | undefined) => void] {
  const id = `${selectedKeyspace()} ${name}`;
  const set = (draft: T | undefined) => {
    const all = new Map(drafts.get());
    if (draft === undefined) all.delete(id);
    else all.set(id, draft);
    drafts.set(all);
  };
  return [useObserved(drafts).get(id) as T | undefined, set];
}
