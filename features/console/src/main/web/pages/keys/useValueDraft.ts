import { type etcd, useDraft } from "../../api";
import { toHex } from "../../formats";
import type { UnfinishedText } from "../../ui";

export interface ValueDraft {
  /** The version that the edit began with. */
  base: etcd.KeyValue;
  /** The last valid value. */
  value: Uint8Array;
  /** The typed text, while it is no valid value. */
  unfinished?: UnfinishedText;
}

/** The unsaved edit of a key. */
export function useValueDraft(key: Uint8Array) {
  return useDraft<ValueDraft>(`value ${toHex(key)}`);
}
