// The latest events of a watch, and the position from which it continues.
import type { etcd, v1 } from "../../api";
import { escapeBytes, isEncryptedByKubernetes, isKubernetesObject, isSecret, toHex } from "../../formats";

export const MAX_EVENTS = 5000;

/** Large values would fill the memory of the browser before the limit of events is reached. */
const MAX_BYTES = 64 << 20;
const PREVIEW_BYTES = 400;
const RATE_MILLIS = 5000;

export interface LoggedEvent {
  /** Counts the events of the watch from 1. */
  number: number;
  receivedAt: number;
  change: "Created" | "Changed" | "Deleted";
  pair: etcd.KeyValue;
  previous?: etcd.KeyValue;
  /** The start of the value as one line. */
  preview: string;
  /** The text that the filter searches, in lower case. */
  searched: string;
}

function previewOf({ key, value }: etcd.KeyValue): string {
  if (isSecret(key, value)) return "Secret of Kubernetes";
  if (isEncryptedByKubernetes(value)) return "Encrypted by Kubernetes";
  return isKubernetesObject(value) ? "Object of Kubernetes" : escapeBytes(value.subarray(0, PREVIEW_BYTES));
}

function bytesOf({ pair, previous }: Pick<LoggedEvent, "pair" | "previous">): number {
  return pair.key.length + pair.value.length + (previous?.value.length ?? 0);
}

export class EventLog {
  /** Oldest first. */
  events: LoggedEvent[] = [];
  received = 0;
  dropped = 0;
  private bytes = 0;
  private arrivals: { at: number; count: number }[] = [];
  private readonly positions = new Map<string, v1.WatchPosition>();

  /** The revision of the first event, until the position before it is known. */
  private start?: bigint;

  /** Whether the open stream has begun after the position, so that its events must be ignored. */
  private ahead = false;

  constructor(start?: bigint) {
    this.start = start;
  }

  /** The position of each shard after the received events. */
  get cursor(): v1.WatchPosition[] {
    return [...this.positions.values()];
  }

  /** Whether the stream is the first one, which only names the shards. A second one then begins at the start revision. */
  get probing(): boolean {
    return this.start !== undefined;
  }

  /** Returns the cursor for a new stream. */
  connect(): v1.WatchPosition[] {
    this.ahead = false;
    return this.cursor;
  }

  /** Forgets the position, so that the watch continues with the next change. */
  skipToNow(): void {
    this.positions.clear();
    this.start = undefined;
  }

  add({ events, cursor }: v1.WatchRangeResponse, now: number): void {
    if (this.ahead) return;
    this.ahead = this.probing;
    // Revision 1 has no event, and is the earliest position.
    const before = this.start === undefined ? undefined : this.start > 1n ? this.start - 1n : 1n;
    for (const position of cursor)
      this.positions.set(toHex(position.from), { ...position, revision: before ?? position.revision });
    this.start = undefined;
    if (this.ahead || events.length === 0) return;

    this.arrivals = [...this.arrivals.filter(({ at }) => at > now - RATE_MILLIS), { at: now, count: events.length }];
    const skipped = Math.max(0, events.length - MAX_EVENTS);
    this.received += skipped;
    this.dropped += skipped;
    for (const { type, kv: pair, prev_kv: previous } of events.slice(skipped)) {
      if (!pair) continue;
      const change = type === "DELETE" ? "Deleted" : pair.version === 1n ? "Created" : "Changed";
      const preview = change === "Deleted" ? "" : previewOf(pair);
      this.events.push({
        number: ++this.received,
        receivedAt: now,
        change,
        pair,
        previous,
        preview,
        searched: `${escapeBytes(pair.key)}\n${preview}`.toLowerCase(),
      });
      this.bytes += bytesOf({ pair, previous });
    }
    let excess = 0;
    while (this.events.length - excess > MAX_EVENTS || (this.bytes > MAX_BYTES && excess < this.events.length - 1))
      this.bytes -= bytesOf(this.events[excess++]);
    this.events.splice(0, excess);
    this.dropped += excess;
  }

  /** Events a second, over the last five seconds. */
  rate(now: number): number {
    return (
      this.arrivals.reduce((sum, { at, count }) => sum + (at > now - RATE_MILLIS ? count : 0), 0) / (RATE_MILLIS / 1000)
    );
  }

  /** Empties the list. The watch continues at its position. */
  clear(): void {
    this.events = [];
    this.bytes = 0;
  }
}
