import { status } from "@grpc/grpc-js";
import { backoff } from "./backoff.js";
import {
  ASK_ANOTHER,
  CompactedError,
  ConcordError,
  isNamed,
  isNetworkFailure,
  isTemporary,
  isUnsent,
  KeysUnsupportedError,
  mayHaveExecuted,
  OutcomeUnknownError,
  OverdueError,
  RejectedError,
  UnreachableError,
  WRONG_ROLE,
} from "./errors.js";
import type { Member } from "./member.js";
import { isDefinite, type KeyedWrite } from "./resend.js";
import { NO_KEYSPACES, namesShard } from "./texts.js";
import { type Limits, Scope, settles, sleep } from "./waiting.js";

const PATIENCE_MILLIS = 100;
const HEDGE_MILLIS = 500;
/** Each successful call earns one credit. */
const HEDGE_COST = 10;
const MAX_HEDGE_CREDIT = 10 * HEDGE_COST;
const PAUSE_MILLIS = 50;
/** The texts of OpenSSL for a failed verification, and for an alert from the server. */
const TLS_FAILURE = / certificate\b| alert [a-z]/;

/** Several members may execute a read. A local read needs no leader. */
export type CallKind = "read" | "local read" | "write";

export interface Route<T> extends Limits {
  name: string;
  kind: CallKind;
  /** The requests of a write with an idempotency key. */
  write?: KeyedWrite;
  /** Replaces the preferred member until it fails this call. */
  first?: Member;
  /** The member that has the request, and since when. */
  pending?: { member: Member; since: number };
  /** The last error from a member. One that names a shard is replaced only by another such error. */
  response?: RejectedError;
  send: (member: Member) => Promise<T>;
}

/**
 * Routes a call to a member that can serve it.
 *
 * 1. The preferred member gets the request if it has just answered. Otherwise checks find a member first.
 * 2. If a member reports that it has not executed the request, the search continues.
 * 3. A read also moves on after an unclear failure. If it waits for long, a second member gets it, too.
 *    A budget limits these copies, which would add to an overload. Without credit, the first member must miss a check.
 * 4. A write with an idempotency key moves on as a read does, but gets a copy only after a missed check. Its first
 *    request stays open, since etcd rejects the copy.
 *
 * Invariant: a write without a key that a member may have executed is never sent again.
 */
export class Router {
  #hedgeCredit = MAX_HEDGE_CREDIT;

  /** @param members the preferred one first */
  constructor(public members: Member[]) {}

  /** As `send`, and gives the request to a second member if the first one is silent. The signal ends the slower copy. */
  async hedge<T>(route: Route<T>): Promise<T> {
    const excluded = new Set<Member>();
    const first = this.send(route, excluded);
    if (isSentOnce(route) || this.members.length === 1 || !(await this.#needsCopy(route, first))) {
      return first;
    }
    const copies = [first, this.send(route, excluded)];
    return Promise.race(copies).catch((error) => {
      if (route.write ? isDefinite(error) : !isTemporary(error) && !hasWrongRole(error)) throw error;
      return Promise.any(copies).catch(() => first.catch((error) => Promise.reject(explain(route, error))));
    });
  }

  /** Waits until a second member should get the request. Returns false if the first copy ends before. */
  async #needsCopy<T>(route: Route<T>, first: Promise<T>): Promise<boolean> {
    for (let pause = HEDGE_MILLIS; !(await settles(first, pause, route.signal));) {
      const { pending } = route;
      pause = pending ? pending.since + HEDGE_MILLIS - performance.now() : HEDGE_MILLIS;
      if (!pending || pause > 0) continue;
      if (this.#hedgeCredit >= HEDGE_COST && !route.write) {
        this.#hedgeCredit -= HEDGE_COST;
        return true;
      }
      let passed = false;
      const check = pending.member.check().then((failure) => {
        passed = !failure;
      });
      await settles(Promise.race([first, check]), HEDGE_MILLIS, route.signal);
      if (!passed && route.pending === pending) return true;
      pause = HEDGE_MILLIS;
    }
    return false;
  }

  /** @param excluded the members that have the request now, or whose role excludes it */
  send<T>(route: Route<T>, excluded = new Set<Member>()): Promise<T> {
    return this.#tryMembers(route, excluded).catch((error) => Promise.reject(explain(route, error)));
  }

  async #tryMembers<T>(route: Route<T>, excluded: Set<Member>): Promise<T> {
    const failed = new Map<Member, number>();
    let refusal: RejectedError | undefined;
    for (;;) {
      const { first } = route;
      const candidates = (first ? this.withFirst(first) : this.members).filter((member) => !excluded.has(member));
      const member = candidates[0]?.fresh
        ? candidates[0]
        : await this.find(candidates, route, route.kind !== "local read");
      route.signal.throwIfAborted();
      const millis = route.deadline - performance.now();
      // An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
      if (failed.has(member) && millis < (route.write?.openRequests ? 0 : HEDGE_MILLIS)) throw refusal;
      excluded.add(member);
      if (member !== first) {
        this.members = this.withFirst(member);
        if (first) first.id = 0n; // it is silent, so routes avoid it until it passes a check
      }
      route.pending = { member, since: performance.now() };
      try {
        const answer = await route.send(member);
        this.#hedgeCredit = Math.min(this.#hedgeCredit + 1, MAX_HEDGE_CREDIT);
        return answer;
      } catch (error) {
        if (!(error instanceof RejectedError)) throw error;
        refusal = error;
        note(route, error);
      } finally {
        route.pending = undefined;
      }
      if (!isSentOnce(route)) route.signal.throwIfAborted();
      if (!hasWrongRole(refusal)) {
        excluded.delete(member);
        const final = finalError(route, refusal);
        if (final) throw final;
      }
      this.members = this.members.toSorted((a, b) => Number(a === member) - Number(b === member));
      if (member === first) route.first = undefined;
      const failures = failed.get(member) ?? 0;
      if (failures) await sleep(backoff(failures - 1, route.deadline - performance.now()), route.signal);
      failed.set(member, failures + 1);
    }
  }

  /** A member that was dropped meanwhile does not return. */
  withFirst(member: Member): Member[] {
    return this.members.toSorted((a, b) => Number(b === member) - Number(a === member));
  }

  /** Returns the first member that passes a check. The next check begins after a failure, or after the patience. */
  async find(
    candidates: Member[],
    limits: Limits,
    needsLeader = true,
    patienceMillis = PATIENCE_MILLIS,
  ): Promise<Member> {
    limits.signal.throwIfAborted();
    using scope = new Scope(limits.signal);
    const failures = new Map<Member, RejectedError>();
    const probe = async (member: Member, onFailure: () => void): Promise<Member> => {
      for (;;) {
        const failure = await member.check();
        if (!failure || (!needsLeader && isNamed(failure, "NO_LEADER"))) return member;
        failures.set(member, failure);
        onFailure();
        if (isNetworkFailure(failure)) throw failure;
        await sleep(PAUSE_MILLIS, scope.signal);
      }
    };
    const probeAll = async ([member, ...others]: Member[]): Promise<Member> => {
      if (!member) throw new UnreachableError();
      let onFailure = () => {};
      const failure = new Promise<void>((resolve) => {
        onFailure = resolve;
      });
      const later = settles(failure, patienceMillis, scope.signal).then(() => probeAll(others));
      return Promise.any([probe(member, onFailure), later]);
    };
    const search = probeAll(candidates).catch(() => undefined);
    const found = (await settles(search, limits.deadline - performance.now(), scope.signal)) && (await search);
    if (found) return found;
    for (const failure of failures.values()) {
      if (isNamed(failure, "NO_LEADER")) throw failure;
    }
    const reasons = candidates
      .map((member) => `${member.endpoint.text}: ${failures.get(member)?.reason ?? member.silence}`)
      .join("; ");
    throw new UnreachableError(`cannot reach ${reasons}. ${advice(reasons)}`);
  }
}

function advice(reasons: string): string {
  if (reasons.includes(NO_KEYSPACES)) return "Check the endpoints and the keyspace";
  if (TLS_FAILURE.test(reasons)) {
    return "Check the certificates: tls must have the CA of the members, and they must accept that of the client";
  }
  return "Check the endpoints, and whether they need https://";
}

function note(route: Route<unknown>, error: RejectedError): void {
  if (isNetworkFailure(error) || error.code === status.DEADLINE_EXCEEDED) return;
  if (!route.response || namesShard(error.message) || !namesShard(route.response.message)) route.response = error;
}

/** Returns the final error of a call. A deadline or a dead member must not hide what members have said. */
function explain({ response, signal }: Route<unknown>, error: unknown): unknown {
  if (!response || !(error instanceof ConcordError) || error === signal.reason || namesShard(error.message))
    return error;
  if (error instanceof UnreachableError) return response;
  if (!namesShard(response.message)) return error;
  if (error instanceof OutcomeUnknownError) {
    const { cause, errorName } = error;
    return new OutcomeUnknownError(`${error.message}. An earlier attempt failed: ${response.message}`, {
      cause,
      errorName,
    });
  }
  const silent = error instanceof OverdueError || (error instanceof RejectedError && isNetworkFailure(error));
  return silent || isNamed(error, ...ASK_ANOTHER) ? response : error;
}

function isSentOnce(route: Route<unknown>): boolean {
  return route.kind === "write" && !route.write;
}

function hasWrongRole(error: unknown): boolean {
  if (!(error instanceof RejectedError) || error instanceof KeysUnsupportedError) return false;
  return error.code === status.UNIMPLEMENTED || isNamed(error, ...WRONG_ROLE);
}

/** Returns the error that ends the call; `undefined` if another member may get it. */
function finalError(route: Route<unknown>, error: RejectedError): ConcordError | undefined {
  const call = `${route.name} at ${error.endpoint}`;
  const late = error.code === status.DEADLINE_EXCEEDED;
  const { errorName } = error;
  if (isNamed(error, ...ASK_ANOTHER) || isUnsent(error)) return undefined;
  if (errorName === "COMPACTED") return new CompactedError(error.reason, { errorName });
  if (!mayHaveExecuted(error)) return error;
  if (isSentOnce(route)) {
    const text = `${call} may or may not have been applied: ${error.message}; check before you repeat it`;
    return new OutcomeUnknownError(text, { cause: route.signal.reason, errorName });
  }
  if (late) return new OverdueError(`${call} got no response in time: ${error.message}`, { errorName });
  return error.code === status.UNAVAILABLE || isNetworkFailure(error) ? undefined : error;
}
