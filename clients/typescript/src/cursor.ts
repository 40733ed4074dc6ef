import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { toBuffer } from "./keys.js";
import { type WatchPosition, WatchRangeRequestSchema } from "./proto/concord/store_pb.js";

const SHARDS = "shards:";
const MAX_REVISION = 2n ** 63n - 1n;

/** A revision up to which a watch has all events, or such positions of shards. */
export type Progress = bigint | WatchPosition[];

/** The position of a watch. */
export class Cursor {
  /** 0: the watch has not begun, or has positions of shards. */
  nextRevision = 0n;
  readonly #positions = new Map<string, WatchPosition>();

  /** @param after a revision, or the text of a cursor */
  constructor(after: bigint | string | undefined) {
    if (after === undefined) return;
    const text = String(after).trim();
    this.advance(/^\d+$/.test(text) && BigInt(text) < MAX_REVISION ? BigInt(text) : toPositions(text));
    if (!this.nextRevision && this.#positions.size === 0) {
      throw new RangeError(`after is "${text}": give a revision, or the cursor of a snapshot or a watch`);
    }
  }

  get positions(): WatchPosition[] {
    return [...this.#positions.values()];
  }

  advance(progress: Progress): void {
    if (typeof progress !== "bigint") for (const each of progress) this.#positions.set(each.from.join(), each);
    else if (progress >= this.nextRevision) this.nextRevision = progress + 1n;
  }

  toString(): string {
    return this.#positions.size === 0 ? String(this.nextRevision - 1n) : toCursor(this.positions);
  }
}

export function toCursor(positions: WatchPosition[]): string {
  const message = create(WatchRangeRequestSchema, { cursor: positions });
  return SHARDS + toBuffer(toBinary(WatchRangeRequestSchema, message)).toString("base64");
}

/** Returns none for a text that does not come from {@link toCursor}. */
export function toPositions(text: string): WatchPosition[] {
  const cursor = text.trim();
  if (!cursor.startsWith(SHARDS)) return [];
  const bytes = Buffer.from(cursor.slice(SHARDS.length), "base64");
  if (SHARDS + bytes.toString("base64") !== cursor) return []; // the decoder skips wrong characters
  try {
    return fromBinary(WatchRangeRequestSchema, bytes).cursor;
  } catch {
    return [];
  }
}
