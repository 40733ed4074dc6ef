import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { toBuffer } from "./keys.js";
import { type WatchPosition, WatchRangeRequestSchema } from "./proto/concord/store_pb.js";

const SHARDS = "shards:";
const MAX_REVISION = 2n ** 63n - 1n;

/** The next revision of a watch, or else its positions in shards. A watch that has not begun has neither. */
export class Cursor {
  #positions?: Map<string, WatchPosition>;

  constructor(
    public nextRevision = 0n,
    positions: WatchPosition[] = [],
    /** The header `concord-history` that belongs to the revision. It is empty if it is unknown. */
    public history = "",
  ) {
    if (positions.length > 0) this.#positions = new Map(positions.map((each) => [each.from.join(), each]));
  }

  get positions(): WatchPosition[] {
    return [...(this.#positions?.values() ?? [])];
  }

  advance(progress: Cursor): void {
    if (progress.nextRevision > this.nextRevision) this.nextRevision = progress.nextRevision;
    if (!progress.#positions) return;
    this.#positions ??= new Map();
    for (const [from, each] of progress.#positions) this.#positions.set(from, each);
  }

  toString(): string {
    if (this.#positions) return toCursor(this.positions);
    return `${this.nextRevision - 1n}${this.history && `@${this.history}`}`;
  }
}

export function parseCursor(given: string): Cursor {
  const text = given.trim();
  const [, revision, history] = /^(\d+)(?:@([0-9a-f]{16}))?$/.exec(text) ?? [];
  if (revision && BigInt(revision) < MAX_REVISION) return new Cursor(BigInt(revision) + 1n, [], history);
  const positions = toPositions(text);
  if (positions.length > 0) return new Cursor(0n, positions);
  throw new RangeError(`after is "${text}": give a revision, or the cursor of a snapshot or a watch`);
}

export function toCursor(positions: WatchPosition[]): string {
  const message = create(WatchRangeRequestSchema, { cursor: positions });
  return SHARDS + toBuffer(toBinary(WatchRangeRequestSchema, message)).toString("base64");
}

/** Returns none for a text that does not come from {@link toCursor}. */
export function toPositions(text: string): WatchPosition[] {
  try {
    const { cursor } = fromBinary(WatchRangeRequestSchema, Buffer.from(text.trim().slice(SHARDS.length), "base64"));
    return toCursor(cursor) === text.trim() && cursor.every((each) => each.revision > 0n) ? cursor : [];
  } catch {
    return [];
  }
}
