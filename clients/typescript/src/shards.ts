import { randomInt } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { isMessage, type Message } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { bucketOf } from "./buckets.js";
import { RejectedError } from "./errors.js";
import { type KeyRange, toBuffer, toRange } from "./keys.js";
import type { Headers, Member } from "./member.js";
import type { Keyspace, Partitioning } from "./proto/concord/keyspaces_pb.js";
import { CommitRequestSchema, ReadRequestSchema, type TransactionRank } from "./proto/concord/store_pb.js";
import * as pb from "./proto/etcd/rpc_pb.js";
import type { Router } from "./router.js";
import { settles } from "./waiting.js";

const MIN_PAUSE_MILLIS = 1000;
const MAX_PAUSE_MILLIS = 10_000;
/** The calls of a new client that do not wait for its routes, as those of a short script. */
const UNROUTED_CALLS = 3;
const FIRST_LOAD_MILLIS = 1000;

interface Shard {
  id: bigint;
  firstBucket: number;
  placement: bigint[];
  leader: bigint;
}

/** The member at which a request should start, and the shard to select there. */
export interface Target {
  first?: Member;
  shard?: Shard;
}

/**
 * Sends calls to the leaders of their shards, as docs/formats/routing.md describes.
 *
 * Routes are learned in the background, and only a new client's burst of calls waits for them. Any member serves a call
 * without a route, and a shard rejects the keys of other shards without an effect. So a wrong route costs only a hop.
 */
export class ShardRoutes {
  /** Lets clients choose different replicas. */
  readonly #seed = randomInt(1 << 16);
  #partitioning?: Partitioning;
  /** In the order of their buckets. */
  #shards: Shard[] = [];
  #stale = true;
  #pauseMillis = MIN_PAUSE_MILLIS;
  #loadAt = 0;
  #probeAt = 0;
  #unroutedCalls = 0;
  #loaded = false;
  #firstLoad?: Promise<void>;
  #loading?: Promise<void>;
  #spreading?: Promise<void>;

  constructor(
    private readonly router: Router,
    private readonly keyspace: string,
    private readonly describe: () => Promise<Keyspace | undefined>,
    private readonly closed: AbortSignal,
  ) {}

  /** Returns the first load of the routes if a call should wait for it. One member would forward most of a burst. */
  awaitedBy(request: Message): Promise<void> | undefined {
    if (this.#loaded || this.router.members.length === 1) return undefined;
    if (rangesOf(request).length === 0 && this.#storeRanges(request).length === 0) return undefined;
    if (++this.#unroutedCalls <= UNROUTED_CALLS) return undefined;
    this.#firstLoad ??= this.#loadFirst()
      .catch(() => {}) // each call reports it
      .then(() => {
        this.#loaded = true;
      });
    return this.#firstLoad;
  }

  find(request: Message & { rank?: TransactionRank }, local: boolean, pinned: boolean): Target {
    const { members } = this.router;
    if (members.length === 1 || !members[0]?.sharded || this.closed.aborted) return {};
    const ranges = this.#storeRanges(request);
    this.#stale ||= ranges.length > 0; // the responses of `Store` have no hints, so only periodic loads show changes
    this.#refresh();
    const { rank } = request;
    if (rank && (pinned || ranges.length === 0)) {
      return { first: this.#usable().find((member) => member.id === rank.node) }; // it knows the transaction's locks
    }
    if (ranges.length > 0) {
      const touched = new Set(ranges.map((keys) => this.#shardOf(keys) ?? this.#shards.at(-1)));
      const last = this.#shards.findLast((shard) => touched.has(shard));
      return { first: last && this.#memberFor(last, local) };
    }
    const [shard, ...others] = rangesOf(request).map((keys) => this.#shardOf(keys));
    return shard && others.every((each) => each === shard) ? { first: this.#memberFor(shard, local), shard } : {};
  }

  #memberFor(shard: Shard, local: boolean): Member | undefined {
    const usable = this.#usable();
    const withId = (id: bigint) => usable.find((member) => member.id === id);
    const leader = withId(shard.leader);
    if (leader && !local) return leader;
    const replicas = shard.placement.flatMap((id) => withId(id) ?? []);
    if (replicas.length < shard.placement.length) this.#probe();
    this.#stale ||= replicas.length === 0;
    const choice = local ? this.#near(replicas) : replicas;
    return choice[(this.#seed + Number(shard.id)) % choice.length];
  }

  /** Makes one attempt at the member of a route, and corrects the route by its result. */
  async send<T extends { answer: unknown; leader: bigint | undefined }>(
    member: Member,
    shard: Shard,
    call: (more: Headers) => Promise<T>,
  ): Promise<T> {
    let result: T;
    try {
      result = await call({ "concord-shard": String(shard.id), "concord-splits": "true" });
    } catch (error) {
      const code = error instanceof RejectedError && error.code;
      this.#stale ||= code === status.FAILED_PRECONDITION || code === status.UNAVAILABLE;
      if (code !== status.FAILED_PRECONDITION) throw error;
      return call({}); // the shard has not executed the call
    }
    const { header } = result.answer as { header?: pb.ResponseHeader };
    shard.leader = result.leader || shard.leader;
    this.#stale ||= header?.memberId !== member.id || !shard.placement.includes(shard.leader);
    return result;
  }

  /** Routes stay in the cluster of the preferred member, which follows a failover to a standby. */
  #usable(): Member[] {
    const { members } = this.router;
    return members.filter((member) => member.id && member.generation === members[0]?.generation);
  }

  #near(members: Member[]): Member[] {
    return members.filter((member) => member.datacenter === this.router.members[0]?.datacenter);
  }

  /** Returns `undefined` if the range can span shards. */
  #shardOf(keys: KeyRange): Shard | undefined {
    const bucket = this.#partitioning && bucketOf(this.#partitioning, keys);
    return bucket === undefined ? undefined : this.#shards.findLast((shard) => shard.firstBucket <= bucket);
  }

  /** Returns the ranges that route a read or a commit of `Store`; none if one is in another keyspace. */
  #storeRanges(request: Message): KeyRange[] {
    let found: { keyspace?: string; key?: Uint8Array; rangeEnd?: Uint8Array }[] = [];
    if (isMessage(request, ReadRequestSchema)) {
      found = request.ranges.slice(0, 1).map(({ keyspace, key }) => ({ keyspace, key }));
    } else if (isMessage(request, CommitRequestSchema)) {
      found = [
        ...request.validate.map(({ range }) => ({ ...range })),
        ...request.conditions.map(({ keyspace, compare }) => ({ keyspace, ...compare })),
        ...request.writes.map(({ keyspace, change }) => ({ keyspace, ...change.value })),
      ];
    }
    if (found.some(({ keyspace }) => keyspace && keyspace !== this.keyspace)) return [];
    return found.map(({ key = "", rangeEnd = "" }) => ({ key: toBuffer(key), rangeEnd: toBuffer(rangeEnd) }));
  }

  async #loadFirst(): Promise<void> {
    const { router, closed: signal } = this;
    const deadline = performance.now() + FIRST_LOAD_MILLIS;
    if (router.members[0]?.sharded === undefined) {
      router.members = router.withFirst(await router.find(router.members, { deadline, signal }));
    }
    if (!router.members[0]?.sharded) return;
    this.#refresh();
    await settles(Promise.all([this.#loading, this.#spreading]), deadline - performance.now(), signal);
  }

  #refresh(): void {
    if (!this.#stale || performance.now() < this.#loadAt) return;
    this.#loading = this.#load();
    this.#probe();
  }

  /** Reads the shards. The pause before the next read doubles while they stay the same. */
  async #load(): Promise<void> {
    this.#loadAt = Infinity;
    this.#pauseMillis = Math.min(2 * this.#pauseMillis, MAX_PAUSE_MILLIS);
    const keyspace = await this.describe().catch(() => undefined); // the routes stay stale
    if (keyspace) {
      const shards = keyspace.shards.map(({ id, from: [high = 0, low = 0], placement, leader }) => {
        return { id, firstBucket: (high << 8) | low, placement, leader };
      });
      shards.sort((a, b) => a.firstBucket - b.firstBucket);
      if (!isDeepStrictEqual(shards, this.#shards)) this.#pauseMillis = MIN_PAUSE_MILLIS;
      [this.#partitioning, this.#shards, this.#stale] = [keyspace.partitioning, shards, false];
    }
    this.#loadAt = performance.now() + this.#pauseMillis;
  }

  /** Checks the members that routes cannot use, and the preferred one with which they are compared. */
  #probe(): void {
    if (performance.now() < this.#probeAt) return;
    const usable = this.#usable();
    const unknown = this.router.members.filter((member, place) => place === 0 || !usable.includes(member));
    const checks = Promise.allSettled(unknown.map((member) => member.check()));
    this.#spreading ??= this.#spread(checks).catch(() => {}); // it fails only if the client is closed
    this.#probeAt = performance.now() + MIN_PAUSE_MILLIS;
  }

  /** Moves the calls without a route to a random member of the same datacenter. */
  async #spread(checks: Promise<unknown>): Promise<void> {
    await settles(checks, MIN_PAUSE_MILLIS, this.closed, { keepsProcess: false });
    const near = this.#near(this.#usable());
    const chosen = near[this.#seed % near.length];
    if (chosen) this.router.members = this.router.withFirst(chosen);
  }
}

function rangesOf(request: Message | undefined): KeyRange[] {
  if (isMessage(request, pb.PutRequestSchema)) return [toRange(request.key)];
  if (
    isMessage(request, pb.RangeRequestSchema) ||
    isMessage(request, pb.DeleteRangeRequestSchema) ||
    isMessage(request, pb.CompareSchema)
  ) {
    return [{ key: toBuffer(request.key), rangeEnd: toBuffer(request.rangeEnd) }];
  }
  if (!isMessage(request, pb.TxnRequestSchema)) return [];
  const operations = [...request.success, ...request.failure].map((each) => each.request.value);
  return [...request.compare, ...operations].flatMap(rangesOf);
}
