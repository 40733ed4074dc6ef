// The rows of the tree. Only the visible rows are loaded: each open folder knows its number of rows and its position in
// its parent, so any row of the tree has a known place in one listing of the server.
import { call, Observable, type v1 } from "../../api";
import { commonPrefix, compareBytes, equalBytes, hasPrefix, type KeyRange } from "../../formats";

const BLOCK_ROWS = 200;

export interface TreeOptions {
  /** One listing for each range. */
  ranges: KeyRange[];
  /** Undefined: a flat list. */
  separator?: number;
  revision: bigint;
}

/** The listing of a range, or of an open folder. */
export class Listing {
  rowCount = 0;
  keyCount = 0;
  /** Whether the server has too many folders to show them. */
  flat = false;
  loaded = false;
  /** The position of the folder in its parent. */
  index = 0;
  /** The open folders, in their order. */
  children: Listing[] = [];
  blocks = new Map<number, { rows: v1.KeyRow[]; stale?: boolean }>();
  readonly prefix: Uint8Array;
  readonly range: KeyRange;
  readonly parent?: Listing;
  readonly depth: number;

  constructor(prefix: Uint8Array, range: KeyRange, parent?: Listing) {
    this.prefix = prefix;
    this.range = range;
    this.parent = parent;
    this.depth = parent ? parent.depth + 1 : 0;
  }

  get size(): number {
    return this.children.reduce((sum, child) => sum + child.size, this.rowCount);
  }

  child(name: Uint8Array): Listing | undefined {
    return this.children.find((child) => equalBytes(child.prefix, name));
  }
}

/** A row of the tree. `row` is undefined until it is loaded. */
export interface TreeItem {
  listing: Listing;
  index: number;
  row?: v1.KeyRow;
}

/** Run one of the asynchronous methods at a time. */
export class KeyTree {
  /** Counts the changes. */
  readonly changes = new Observable(0);
  readonly roots: Listing[];
  private readonly options: TreeOptions;

  constructor(options: TreeOptions) {
    this.options = options;
    this.roots = options.ranges.map((range) => {
      // The last folder of the prefix is a row itself, so that the user can select it.
      const prefix = commonPrefix(range).subarray(0, -1);
      return new Listing(prefix.subarray(0, prefix.lastIndexOf(options.separator ?? -1) + 1), range);
    });
  }

  get size(): number {
    return this.roots.reduce((sum, root) => sum + root.size, 0);
  }

  itemAt(position: number): TreeItem | undefined {
    let rest = position;
    for (const root of this.roots) {
      if (rest < root.size) return itemIn(root, rest);
      rest -= root.size;
    }
    return undefined;
  }

  /** The position in the tree of a row of a listing. */
  positionOf(listing: Listing, index: number): number {
    const before = listing.children.reduce((sum, child) => sum + (child.index < index ? child.size : 0), index);
    if (listing.parent) return before + 1 + this.positionOf(listing.parent, listing.index);
    return this.roots.slice(0, this.roots.indexOf(listing)).reduce((sum, root) => sum + root.size, before);
  }

  /** Loads the totals of all ranges, and opens folders that are alone. */
  async start(): Promise<void> {
    const missing = this.roots.filter((root) => !root.loaded);
    await Promise.all(missing.map((root) => this.loadBlock(root, 0)));
    if (missing.length > 0 && this.size === 1)
      await this.openOnly(this.roots.find((root) => root.rowCount === 1) as Listing);
  }

  private async openOnly(listing: Listing): Promise<void> {
    const row = itemIn(listing, 0).row;
    if (listing.rowCount === 1 && row && row.key_count > 0n) await this.openOnly(await this.open(listing, 0, row.name));
  }

  /** Opens the folder `name`, which is the row `index` of `parent`. */
  async open(parent: Listing, index: number, name: Uint8Array): Promise<Listing> {
    const known = parent.child(name);
    if (known) return known;
    const folder = new Listing(name, parent.range, parent);
    folder.index = index;
    await this.loadBlock(folder, 0);
    parent.children = [...parent.children, folder].sort((a, b) => compareBytes(a.prefix, b.prefix));
    this.changed();
    return folder;
  }

  close(folder: Listing): void {
    if (folder.parent) folder.parent.children = folder.parent.children.filter((child) => child !== folder);
    this.changed();
  }

  /** Opens the folders above a key or folder, and returns its position; undefined if the tree does not have it. */
  async reveal(name: Uint8Array, isFolder: boolean): Promise<number | undefined> {
    const { separator } = this.options;
    let listing = this.roots.findLast(
      (root) => hasPrefix(name, root.prefix) && compareBytes(root.range.key, name) <= 0,
    );
    while (listing) {
      const end = separator === undefined || listing.flat ? -1 : name.indexOf(separator, listing.prefix.length);
      const step = end < 0 ? name : name.subarray(0, end + 1);
      const index = await this.locate(listing, step);
      if (index === undefined) return undefined;
      if (end < 0 || (isFolder && step.length === name.length)) return this.positionOf(listing, index);
      listing = await this.open(listing, index, step);
    }
    return undefined;
  }

  /** Loads the missing and stale rows from `first` up to but without `end`. */
  async load(first: number, end: number): Promise<void> {
    for (let position = first; position < end; position++) {
      const item = this.itemAt(position);
      if (!item) return;
      const number = Math.floor(item.index / BLOCK_ROWS);
      const block = item.listing.blocks.get(number);
      if (!block || block.stale) await this.loadBlock(item.listing, number);
    }
  }

  /** Loads the visible rows again, and the totals of their folders. Forgets all other rows. */
  async refresh(first: number, end: number): Promise<void> {
    const kept = new Map<Listing, Set<number>>(this.roots.map((root) => [root, new Set()]));
    const keep = (listing: Listing, index: number) => {
      kept.set(listing, (kept.get(listing) ?? new Set<number>()).add(Math.floor(index / BLOCK_ROWS)));
      if (listing.parent) keep(listing.parent, listing.index);
    };
    for (let position = first; position < end; position++) {
      const item = this.itemAt(position);
      if (item) keep(item.listing, item.index);
    }
    const forget = (listing: Listing) => {
      for (const [number, block] of listing.blocks) {
        if (kept.get(listing)?.has(number)) block.stale = true;
        else listing.blocks.delete(number);
      }
      listing.children.forEach(forget);
    };
    this.roots.forEach(forget);
    for (const [listing, numbers] of kept) {
      for (const number of numbers.size > 0 ? numbers : [0]) await this.loadBlock(listing, number);
    }
  }

  private list(
    listing: Listing,
    page: { start?: Uint8Array; offset?: bigint; limit: number },
  ): Promise<v1.ListKeysResponse> {
    const { separator, revision } = this.options;
    return call("Inspection/ListKeys", {
      ...listing.range,
      ...page,
      prefix: listing.prefix,
      separator: separator === undefined ? undefined : Uint8Array.of(separator),
      revision,
    });
  }

  private async loadBlock(listing: Listing, number: number): Promise<void> {
    const first = number * BLOCK_ROWS;
    const rows: v1.KeyRow[] = [];
    let page: v1.ListKeysResponse;
    // Long names end a page early.
    do {
      page = await this.list(listing, { offset: BigInt(first + rows.length), limit: BLOCK_ROWS - rows.length });
      rows.push(...page.rows);
    } while (page.rows.length > 0 && rows.length < BLOCK_ROWS && first + rows.length < page.row_count);

    const rowCount = Number(page.row_count);
    const moved = rowCount !== listing.rowCount;
    const places = new Map<Listing, number | undefined>();
    for (const child of listing.children) {
      const at = rows.findIndex((row) => equalBytes(row.name, child.prefix));
      if (at >= 0) places.set(child, first + at);
      else if (moved || Math.floor(child.index / BLOCK_ROWS) === number)
        places.set(child, await this.ask(listing, child.prefix));
    }
    if (moved) for (const block of listing.blocks.values()) block.stale = true;
    for (const [child, index] of places) child.index = index ?? -1;
    listing.children = listing.children.filter((child) => child.index >= 0 && child.index < rowCount);
    Object.assign(listing, { rowCount, keyCount: Number(page.key_count), flat: page.flat, loaded: true });
    listing.blocks.set(number, { rows });
    this.changed();
  }

  /** The index of the row `name`. */
  private async locate(listing: Listing, name: Uint8Array): Promise<number | undefined> {
    for (const [number, block] of listing.blocks) {
      const at = block.stale ? -1 : block.rows.findIndex((row) => equalBytes(row.name, name));
      if (at >= 0) return number * BLOCK_ROWS + at;
    }
    const index = await this.ask(listing, name);
    if (index !== undefined) await this.loadBlock(listing, Math.floor(index / BLOCK_ROWS));
    return index;
  }

  private async ask(listing: Listing, name: Uint8Array): Promise<number | undefined> {
    const { rows, position } = await this.list(listing, { start: name, limit: 1 });
    return rows.length > 0 && equalBytes(rows[0].name, name) ? Number(position) : undefined;
  }

  private changed(): void {
    this.changes.set(this.changes.get() + 1);
  }
}

function itemIn(listing: Listing, position: number): TreeItem {
  let index = position;
  for (const child of listing.children) {
    if (index <= child.index) break;
    if (index <= child.index + child.size) return itemIn(child, index - child.index - 1);
    index -= child.size;
  }
  return { listing, index, row: listing.blocks.get(Math.floor(index / BLOCK_ROWS))?.rows[index % BLOCK_ROWS] };
}
