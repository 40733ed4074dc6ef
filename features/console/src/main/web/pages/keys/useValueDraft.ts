// Unsaved edits. They stay while the user looks at other keys and pages, and end with a logout.
import { type etcd, Observable, selectedKeyspace, useObserved, userChanges } from "../../api";
import { toHex } from "../../formats";

export interface Draft {
  /** The version that the edit began with. */
  base: etcd.KeyValue;
  value: Uint8Array;
}

const drafts = new Observable(new Map<string, Draft>());

userChanges.subscribe(() => drafts.set(new Map()));
window.addEventListener("beforeunload", (event) => drafts.get().size > 0 && event.preventDefault());

export function useDraft(key: Uint8Array): [Draft | undefined, (draft: Draft | undefined) => void] {
  const id = `${toHex(key)} ${selectedKeyspace()}`;
  const set = (draft: Draft | undefined) => {
    const all = new Map(drafts.get());
    if (draft) all.set(id, draft);
    else all.delete(id);
    drafts.set(all);
  };
  return [useObserved(drafts).get(id), set];
}
