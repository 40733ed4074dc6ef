import { create } from "@bufbuild/protobuf";
import { choose } from "./batch.js";
import type { Calls } from "./calls.js";
import { ignoreConflict, sendCommit, toWrite, type Write } from "./commit.js";
import { ConflictError, ignoreFailure, isNamed, KeysUnsupportedError, OutcomeUnknownError } from "./errors.js";
import { identify, type KeyRange, KeyValue, toRange } from "./keys.js";
import * as pb from "./proto/concord/store_pb.js";
import { checkKey, errorNameOf, GENERATED_PREFIX, messageOf } from "./resend.js";
import { type Found, MAX_SCANNED_KEYS, type Protocol, type TransactionOptions } from "./transaction.js";
import type { ScopedKey } from "./turns.js";

const MAX_REPEATED_RANGES = 1000;
const NO_ACCESS = [
  "LOGIN_FAILED",
  "LOGIN_WITHOUT_PASSWORD",
  "USER_EMPTY",
  "INVALID_AUTH_TOKEN",
  "KEYSPACE_NOT_FOUND",
  "KEYSPACE_CLOSING",
];
const PRIORITIES = { low: pb.Priority.LOW, normal: pb.Priority.NORMAL, high: pb.Priority.HIGH };
const { read, lock, release } = pb.Store.method;

export interface TransactOptions extends TransactionOptions {
  priority?: keyof typeof PRIORITIES;
}

type Span = KeyRange & { keyspace: string };

/**
 * A transaction over several keyspaces or shards, with the service `Store`.
 *
 * Each read has the cluster check the earlier ones, so all are true at one point in time. A repeated run first locks
 * the keys that earlier runs wrote, and reads their ranges in one request. So other writers cannot starve it.
 *
 * With an idempotency key, at most one run of all calls writes. A repeated call sees these writes, so it can fail or
 * write nothing. It then looks the key up.
 */
export class StoreProtocol implements Protocol {
  sendsAdds = true;
  readonly takesTurns: boolean;
  readonly keyed: boolean;
  readonly #written = new Map<string, Span>();
  readonly #asked = new Map<string, Span>();
  readonly #early = new Map<string, pb.RangeResult | undefined>();
  readonly #stores = new Set<string>();
  readonly #place: { priority: pb.Priority; rank?: pb.TransactionRank };
  #versions: pb.ReadVersion[] = [];
  #locked = false;
  #exact = false;
  /** Only commits with writes, and the lookup, get the key. So `options` lacks it. */
  readonly #key?: string;
  #needsLookup: boolean;
  private readonly options: TransactOptions;

  constructor(
    private readonly calls: Calls,
    { idempotencyKey, ...options }: TransactOptions,
  ) {
    checkKey({ idempotencyKey });
    if (idempotencyKey?.startsWith(GENERATED_PREFIX)) {
      throw new RangeError(`the idempotencyKey of a transaction must not start with "${GENERATED_PREFIX}"`);
    }
    this.options = options;
    this.#key = idempotencyKey;
    this.keyed = Boolean(idempotencyKey);
    this.#needsLookup = this.keyed;
    this.#place = { priority: choose(PRIORITIES, options.priority ?? "normal") };
    this.takesTurns = options.priority !== "high";
  }

  async prepare(written: ScopedKey[]): Promise<void> {
    for (const { keyspace, key } of written) {
      this.#written.set(identify(toRange(key), keyspace), { keyspace, ...toRange(key) });
    }
    this.#versions = [];
    this.#stores.clear();
    this.#early.clear();
    this.#exact = false;
    if (this.#written.size + this.#asked.size <= MAX_REPEATED_RANGES) await this.#repeat().catch(ignoreFailure);
  }

  async read(keyspace: string, ranges: KeyRange[]): Promise<Found[] | undefined> {
    const spans = ranges.map((keys) => ({ keyspace, ...keys }));
    for (const span of spans) this.#asked.set(identify(span, keyspace), span);
    const early = spans.flatMap((span) => this.#early.get(identify(span, keyspace)) ?? []);
    const results = early.length === spans.length ? early : await this.#load(spans);
    return results && spans.map((span, place) => this.#note(span, results[place] as pb.RangeResult));
  }

  #note(range: Span, { pairs, count, revision, shards }: pb.RangeResult): Found {
    const { keyspace, rangeEnd } = range;
    const version = rangeEnd.length > 0 ? { revision, shards } : { revision: pairs[0]?.modRevision };
    this.#versions.push(create(pb.ReadVersionSchema, { range, count, ...version }));
    for (const { shard } of shards.length > 0 ? shards : [{ shard: 0n }]) this.#stores.add(`${keyspace} ${shard}`);
    return { pairs: pairs.map((kv) => new KeyValue(kv)), count: Number(count) };
  }

  async commit(writes: Write[], result?: Buffer): Promise<boolean> {
    // A key can appear and vanish between the checks of two stores. Only the locks of a commit exclude this.
    const doubtful = this.#stores.size > 1 && this.#versions.some((each) => !each.count || each.range?.rangeEnd.length);
    const committed = (writes.length === 0 && (this.#exact || !doubtful)) || (await this.#send(writes, result));
    if (committed && writes.length === 0) await this.lookUp(undefined);
    return committed;
  }

  async #send(writes: Write[], result?: Buffer): Promise<boolean> {
    const idempotencyKey = writes.length > 0 ? this.#key : undefined;
    const fields = { ...this.#place, validate: this.#versions, writes: writes.map(toWrite) };
    const request = create(pb.CommitRequestSchema, idempotencyKey ? { ...fields, ofBlock: true, result } : fields);
    const options = { ...this.options, idempotencyKey, pinned: this.#locked };
    const answer = await sendCommit(this.calls, request, options).catch((error) => {
      if (idempotencyKey && (error instanceof OutcomeUnknownError || settlesKey(error))) this.#needsLookup = false;
      return ignoreConflict(error);
    });
    this.#place.rank = answer?.rank ?? this.#place.rank;
    this.#locked &&= !answer?.committed;
    return Boolean(answer?.committed);
  }

  async lookUp(failure: unknown): Promise<void> {
    if (!this.#needsLookup) return;
    this.#needsLookup = false;
    const [request, idempotencyKey] = [create(pb.CommitRequestSchema, { ofBlock: true }), this.#key];
    try {
      const { committed } = await sendCommit(this.calls, request, { ...this.options, idempotencyKey });
      if (!committed) throw new ConflictError("the lookup was aborted");
    } catch (error) {
      // At a commit, this error may concern only the result. Here it says that no key is stored.
      if (settlesKey(error) || isNamed(error, "UPGRADE_NOT_FINALIZED")) throw error;
      const reason = messageOf(error instanceof OutcomeUnknownError ? error.cause : error);
      const text = "this call has written nothing, but an earlier one may have committed the transaction";
      const options = { errorName: errorNameOf(error), cause: failure ?? error, idempotencyKey };
      throw new OutcomeUnknownError(`${text}, and the lookup failed: ${reason}`, options);
    }
  }

  async end(): Promise<void> {
    if (this.#locked) await this.calls.send("write", release, { rank: this.#place.rank }, {}).catch(ignoreFailure);
  }

  /** Both steps only save runs. */
  async #repeat(): Promise<void> {
    if (this.#written.size > 0) {
      const request = { ...this.#place, ranges: [...this.#written.values()], exclusive: true };
      this.#place.rank = (await this.calls.send("write", lock, request, this.options)).rank;
      this.#locked = true;
    }
    if (this.#asked.size > 0) {
      const request = { ranges: [...this.#asked.values()], limit: MAX_SCANNED_KEYS, lock: this.#written.size === 0 };
      const { results, locked } = await this.calls.send("read", read, request, this.options);
      for (const id of this.#asked.keys()) this.#early.set(id, results.shift());
      this.#exact = locked;
    }
  }

  async #load(ranges: Span[]): Promise<pb.RangeResult[] | undefined> {
    this.#early.clear();
    this.#exact = false;
    const request = { ranges, limit: MAX_SCANNED_KEYS, validate: this.#versions };
    const answer = await this.calls.send("read", read, request, this.options).catch(ignoreConflict);
    return this.#versions.length === 0 || answer?.unchanged ? answer?.results : undefined;
  }
}

/** Whether the error says that a commit has used the key or that none can have, or fails each call of the client. */
function settlesKey(error: unknown): boolean {
  const names = ["ALREADY_COMMITTED", "IDEMPOTENCY_KEY_REUSED", ...NO_ACCESS];
  return error instanceof KeysUnsupportedError || isNamed(error, ...names);
}
