import { call, type v1 } from "../../api";
import { compareBytes, hasPrefix, toHex } from "../../formats";

const SHOWN_FOLDERS = 500;

export interface Usage {
  total: v1.FolderUsage;
  /** The largest folders, largest first. */
  folders: v1.FolderUsage[];
  folderCount: number;
  /** Undefined for several shards, which have revisions of their own. */
  revision?: bigint;
  compacted: boolean;
}

export function sizeOf(folder: v1.FolderUsage): number {
  return Number(folder.live_bytes + folder.history_bytes);
}

function sum(part: v1.FolderUsage, earlier?: v1.FolderUsage): v1.FolderUsage {
  if (!earlier) return part;
  return {
    ...part,
    keys: part.keys + earlier.keys,
    live_bytes: part.live_bytes + earlier.live_bytes,
    history_versions: part.history_versions + earlier.history_versions,
    history_bytes: part.history_bytes + earlier.history_bytes,
  };
}

/**
 * Sums the folders directly below `prefix`. The shard with the least cursor goes first, so only one page of each shard
 * has incomplete folders. After each page, the scan pauses for as long as the page took.
 */
export async function scanUsage(
  prefix: Uint8Array,
  separator: Uint8Array,
  signal: AbortSignal,
  onProgress: (keys: bigint) => void,
): Promise<Usage> {
  const incomplete = new Map<string, v1.FolderUsage>();
  const cursors: v1.UsageCursor[] = [];
  const folders: v1.FolderUsage[] = [];
  let cursor: v1.UsageCursor | undefined;
  let total: v1.FolderUsage | undefined;
  let folderCount = 0;
  let sharded = false;
  let compacted = false;
  for (;;) {
    const startMillis = performance.now();
    const page = await call("Inspection/ScanUsage", { prefix, separator, depth: 1, cursor }, { signal });
    if (!page.total) throw new Error("The response has no total.");
    total = sum(page.total, total);
    compacted ||= page.compacted;
    sharded ||= page.next.some(({ key }) => key.length === 0);
    for (const part of page.folders) {
      const id = toHex(part.name);
      incomplete.set(id, sum(part, incomplete.get(id)));
    }
    cursors.push(...page.next);
    cursor = cursors.sort((a, b) => compareBytes(a.key, b.key)).shift();
    for (const [id, folder] of incomplete) {
      if (cursor && (compareBytes(cursor.key, folder.name) < 0 || hasPrefix(cursor.key, folder.name))) continue;
      incomplete.delete(id);
      folders.push(folder);
      folderCount++;
    }
    folders.sort((a, b) => sizeOf(b) - sizeOf(a) || compareBytes(a.name, b.name)).splice(SHOWN_FOLDERS);
    if (!cursor) return { total, folders, folderCount, revision: sharded ? undefined : page.revision, compacted };
    onProgress(total.keys);
    await new Promise((resume) => setTimeout(resume, performance.now() - startMillis));
  }
}
