import { status } from "@grpc/grpc-js";
import {
  CompactedError,
  type ConcordError,
  isNetworkFailure,
  isTemporary,
  isUnclear,
  OutcomeUnknownError,
  OverdueError,
  RejectedError,
  says,
  TOO_MANY_REQUESTS,
  UnreachableError,
} from "./errors.js";
import { type Member, NO_LEADER } from "./member.js";
import { Scope, settles, sleep } from "./waiting.js";

const PATIENCE_MILLIS = 100;
const HEDGE_MILLIS = 500;
const PAUSE_MILLIS = 50;

export const COMPACTED = "etcdserver: mvcc: required revision has been compacted";
const WRONG_ROLE = ["etcdserver: rpc not supported for learner", "concordkv: this member is a witness"];
/** The last text is that of gRPC for a request that has not left this process. */
const ASK_ANOTHER = [
  NO_LEADER,
  "concordkv: this member has no replica",
  "concordkv: not the primary",
  "No connection established",
];
const NOT_EXECUTED = [
  TOO_MANY_REQUESTS,
  "etcdserver: unhealthy cluster",
  "etcdserver: re-configuration failed due to not enough started members",
  "concordkv: another change of the members is not complete yet",
];
const VALIDATOR = /^(keyspace \S+: )?concordkv: validator /;

/** Several members may execute a read. A local read needs no leader. */
export type CallKind = "read" | "local read" | "write";

export interface Limits {
  /** On the clock `performance.now()`. */
  deadline: number;
  signal: AbortSignal;
}

export interface Route<T> extends Limits {
  name: string;
  kind: CallKind;
  send: (member: Member, millis: number, signal: AbortSignal) => Promise<T>;
}

/**
 * Routes a call to a member that can serve it.
 *
 * 1. The preferred member gets the request if it has just answered. Otherwise checks find a member first.
 * 2. If a member reports that it has not executed the request, the search continues.
 * 3. A read also moves on after an unclear failure. If it waits for long, a second member gets it, too.
 *
 * Invariant: a write that a member may have executed is never sent again.
 */
export class Router {
  /** @param members the preferred one first */
  constructor(public members: Member[]) {}

  /** As `send`, and gives a read to a second member if the first one is silent. The signal ends the slower copy. */
  async hedge<T>(route: Route<T>): Promise<T> {
    const excluded = new Set<Member>();
    const first = this.send(route, excluded);
    if (route.kind === "write" || this.members.length === 1 || (await settles(first, HEDGE_MILLIS, route.signal))) {
      return first;
    }
    const copies = [first, this.send(route, excluded)];
    return Promise.race(copies).catch((error) => {
      if (!isTemporary(error) && !hasWrongRole(error)) throw error;
      return Promise.any(copies).catch(() => first);
    });
  }

  /** @param excluded the members that have the request now, or whose role excludes it */
  async send<T>(route: Route<T>, excluded = new Set<Member>()): Promise<T> {
    const failed = new Set<Member>();
    let refusal: RejectedError | undefined;
    for (;;) {
      const candidates = this.members.filter((member) => !excluded.has(member));
      const member = candidates[0]?.fresh
        ? candidates[0]
        : await this.find(candidates, route, route.kind !== "local read").catch((error) => {
            throw error instanceof UnreachableError && refusal && !isNetworkFailure(refusal) ? refusal : error;
          });
      route.signal.throwIfAborted();
      const millis = route.deadline - performance.now();
      // An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
      if (failed.has(member) && millis < HEDGE_MILLIS) throw refusal;
      excluded.add(member);
      this.members = this.withFirst(member);
      try {
        return await route.send(member, millis, route.signal);
      } catch (error) {
        if (!(error instanceof RejectedError)) throw error;
        refusal = error;
      }
      if (route.kind !== "write") route.signal.throwIfAborted();
      if (!hasWrongRole(refusal)) {
        excluded.delete(member);
        const final = finalError(route, refusal);
        if (final) throw final;
      }
      this.members = [...this.withFirst(member).slice(1), member];
      if (failed.has(member)) await sleep(PAUSE_MILLIS, route.signal);
      failed.add(member);
    }
  }

  withFirst(member: Member): Member[] {
    return [member, ...this.members.filter((other) => other !== member)];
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
    const failures = new Map(candidates.map((member) => [member, "no answer in time"]));
    const probe = async (member: Member, onFailure: () => void): Promise<Member> => {
      for (;;) {
        const failure = await member.check();
        if (!failure || (!needsLeader && failure.reason === NO_LEADER)) return member;
        failures.set(member, failure.reason);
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
    for (const [member, reason] of failures) {
      if (reason === NO_LEADER) throw new RejectedError(reason, status.UNAVAILABLE, member.endpoint.text);
    }
    const reasons = [...failures].map(([member, reason]) => `${member.endpoint.text}: ${reason}`).join("; ");
    throw new UnreachableError(`cannot reach ${reasons}. Check the endpoints, and whether they need https://`);
  }
}

function hasWrongRole(error: unknown): boolean {
  return error instanceof RejectedError && (error.code === status.UNIMPLEMENTED || says(error, ...WRONG_ROLE));
}

/** Returns the error that ends the call; `undefined` if another member may get it. */
function finalError(route: Route<unknown>, error: RejectedError): ConcordError | undefined {
  const call = `${route.name} at ${error.endpoint}`;
  const late = error.code === status.DEADLINE_EXCEEDED;
  if (says(error, ...ASK_ANOTHER)) return undefined;
  if (error.reason.endsWith(COMPACTED)) return new CompactedError(error.reason);
  if (says(error, ...NOT_EXECUTED) || VALIDATOR.test(error.reason) || !(late || isUnclear(error))) return error;
  if (route.kind === "write") {
    const text = `${call} may or may not have been applied: ${error.message}; check before you repeat it`;
    return new OutcomeUnknownError(text, { cause: route.signal.reason });
  }
  if (late) return new OverdueError(`${call} was not answered in time: ${error.message}`);
  return error.code === status.UNAVAILABLE || isNetworkFailure(error) ? undefined : error;
}
