// Lets the transactions of one client take turns at hot keys, since concurrent runs would only conflict.
//
// After a conflict, the keys that the run has both read and written join a group with a FIFO queue. A transaction
// enters the queue before its rerun, or in its first run before it reads such a key. It holds at most one turn, so
// there is no deadlock. Turns only save runs: a commit checks its reads in any case.

import { contains, identify, type KeyRange, toRange } from "./keys.js";
import { Notifier } from "./waiting.js";

const MAX_GROUP_KEYS = 16;
const MAX_KEYS = 1000;
const MEMORY_MILLIS = 5000;
const MAX_HOLD_MILLIS = 1000;

export interface ScopedKey {
  keyspace: string;
  key: Buffer;
}

interface Group {
  ids: Set<string>;
  /** The holder is first. */
  queue: Turn[];
  heldSince: number;
}

interface HotKey extends ScopedKey {
  group: Group;
  expiry: number;
  delaysFirstRuns: boolean;
}

export const idOf = ({ keyspace, key }: ScopedKey): string => identify(toRange(key), keyspace);

/** The keys of recent conflicts. */
export class HotKeys {
  /** In the order of their last conflicts. */
  readonly #keys = new Map<string, HotKey>();

  constructor(readonly clock = () => performance.now()) {}

  /** Returns the group of the keys. */
  noteConflict(keys: ScopedKey[]): Group | undefined {
    if (keys.length === 0) return undefined;
    this.#evict();
    const known = keys.map((each) => this.#keys.get(idOf(each))?.group);
    const joined = known.find(Boolean) ?? { ids: new Set(), queue: [], heldSince: 0 };
    for (const [place, { keyspace, key }] of keys.entries()) {
      if (!known[place] && joined.ids.size >= MAX_GROUP_KEYS) continue;
      const [id, group] = [idOf({ keyspace, key }), known[place] ?? joined];
      group.ids.add(id);
      this.#keys.delete(id);
      this.#keys.set(id, { keyspace, key, group, expiry: this.clock() + MEMORY_MILLIS, delaysFirstRuns: true });
    }
    this.#evict();
    return joined;
  }

  /** Returns a key of the range for which first runs wait. */
  find(keyspace: string, keys: KeyRange): HotKey | undefined {
    this.#evict();
    const candidates = keys.rangeEnd.length > 0 ? [...this.#keys.values()] : [this.#keys.get(identify(keys, keyspace))];
    return candidates.find((hot) => hot?.delaysFirstRuns && hot.keyspace === keyspace && contains(keys, hot.key));
  }

  #evict(): void {
    for (const [id, { group, expiry }] of this.#keys) {
      if (this.#keys.size <= MAX_KEYS && this.clock() < expiry) return;
      this.#keys.delete(id);
      group.ids.delete(id);
    }
  }
}

/** The place of one transaction in a queue. */
export class Turn {
  readonly #granted = new Notifier();
  #group?: Group;
  /** The key for which the first run has taken the turn. */
  #guess?: HotKey;
  #mayGuess = true;

  /** @param patienceMillis the limit of each wait; with 0, the transaction takes no turn */
  constructor(
    private readonly hotKeys: HotKeys,
    private readonly patienceMillis: number,
    private readonly signal: AbortSignal,
  ) {}

  /** Takes the turn at the first hot key of a first run. Returns whether another transaction held it. */
  async beforeRead(keyspace: string, keys: KeyRange): Promise<boolean> {
    const hot = this.#mayGuess && this.hotKeys.find(keyspace, keys);
    if (!hot) return false;
    this.#mayGuess = false;
    const busy = hot.group.queue.length > 0;
    if (await this.#acquire(hot.group)) this.#guess = hot;
    return busy;
  }

  /** Returns whether this call has taken the turn, which replaces the pause before the rerun. */
  async afterConflict(contended: ScopedKey[]): Promise<boolean> {
    this.#mayGuess = false;
    const group = this.hotKeys.noteConflict(contended);
    this.#confirmGuess(contended);
    return group !== undefined && !this.#group && this.#acquire(group);
  }

  end(written: ScopedKey[]): void {
    this.#confirmGuess(written);
    if (this.#guess) this.#guess.delaysFirstRuns = false;
    this.#leave();
  }

  #confirmGuess(written: ScopedKey[]): void {
    const ids = this.#guess?.group.ids;
    if (ids && written.some((each) => ids.has(idOf(each)))) this.#guess = undefined;
  }

  async #acquire(group: Group): Promise<boolean> {
    if (!this.patienceMillis) return false;
    const { clock } = this.hotKeys;
    const deadline = clock() + this.patienceMillis;
    this.#group = group;
    if (group.queue.push(this) === 1) group.heldSince = clock();
    try {
      while (group.queue[0] !== this) {
        const millis = Math.min(deadline, group.heldSince + MAX_HOLD_MILLIS) - clock();
        if (millis <= 0) return false;
        await this.#granted.wait(millis, this.signal);
      }
      return true;
    } finally {
      if (group.queue[0] !== this) this.#leave();
    }
  }

  #leave(): void {
    const group = this.#group;
    if (!group) return;
    this.#group = undefined;
    const place = group.queue.indexOf(this);
    group.queue.splice(place, 1);
    const [next] = group.queue;
    if (place > 0 || !next) return;
    group.heldSince = this.hotKeys.clock();
    next.#granted.notify();
  }
}
