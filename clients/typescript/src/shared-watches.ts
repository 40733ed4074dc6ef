import { isDeepStrictEqual } from "node:util";
import { toBinary } from "@bufbuild/protobuf";
import { ConcordError } from "./errors.js";
import type { Headers, Member } from "./member.js";
import { WatchRangeRequestSchema } from "./proto/concord/store_pb.js";
import type { Router } from "./router.js";
import { type Limits, settles, sleep } from "./waiting.js";
import {
  EtcdWatchStream,
  isRange,
  RangeWatchStream,
  StoreWatchStream,
  type WatchCall,
  type WatchRequest,
  type WatchStream,
} from "./watch-streams.js";

const CHECK_PERIOD_MILLIS = 3000;
const PATIENCE_MILLIS = 1000;
/** A larger request gets its own stream, because its refusal would end all watches. */
const MAX_SHARED_REQUEST_BYTES = 64 << 10;
/** Watches stay on the stream of an earlier token, because a compaction could overtake them during a move. */
const MAX_REPLACED_STREAMS = 16;

/**
 * Chooses the stream for each watch at one member, and checks the member while it has such streams.
 *
 * The watches share a stream of etcd's `Watch`, and in a sharded keyspace one of `Store/Watches`.
 */
export class SharedWatches {
  readonly #streams = new Set<WatchStream>();
  readonly #shared = new Map<string, WatchStream>();
  #replaced: WatchStream[] = [];
  #monitored = false;

  constructor(
    private readonly router: Router,
    private readonly member: Member,
    private readonly closed: AbortSignal,
  ) {}

  /**
   * Starts a watch, and returns when its first message has arrived.
   *
   * One that `resumes` waits while the member confirms others. A retry would only make their queue longer.
   */
  async open(request: WatchRequest, headers: Headers, limits: Limits, resumes: boolean): Promise<WatchCall> {
    const millis = limits.deadline - performance.now();
    const stream = this.#streamFor(request, headers);
    const watch = stream.add(request);
    try {
      while (!watch.ready) {
        const left = Math.max(limits.deadline, resumes ? stream.lastConfirmed + millis : 0) - performance.now();
        if (left <= 0) throw this.member.overdue(stream.call.started);
        const changed = Promise.withResolvers<void>();
        watch.onChange = changed.resolve;
        await settles(changed.promise, left, limits.signal);
      }
      watch.peek();
    } catch (error) {
      watch.close();
      throw error;
    }
    this.member.served();
    stream.lastConfirmed = performance.now();
    return watch;
  }

  #streamFor(request: WatchRequest, headers: Headers): WatchStream {
    const overShards = this.member.sharded || isRange(request);
    if (sizeOf(request) > MAX_SHARED_REQUEST_BYTES) {
      return this.#add(new (isRange(request) ? RangeWatchStream : EtcdWatchStream)(this.member, headers));
    }
    const key = [overShards, ...Object.keys(headers)].join(); // calls of `Store` can have tokens of further keyspaces
    const old = this.#shared.get(key);
    if (old && !old.call.ended && isDeepStrictEqual(old.headers, headers)) return old;
    this.#replaced = [...this.#replaced, ...(old ? [old] : [])].filter((each) => !each.call.ended);
    if (this.#replaced.length > MAX_REPLACED_STREAMS) {
      const smallest = this.#replaced.reduce((a, b) => (b.watches.size < a.watches.size ? b : a));
      smallest.end(smallest.failure("the watch moves to the stream of a newer login"));
    }
    const stream = this.#add(new (overShards ? StoreWatchStream : EtcdWatchStream)(this.member, headers));
    this.#shared.set(key, stream);
    return stream;
  }

  #add(stream: WatchStream): WatchStream {
    this.#streams.add(stream);
    void stream.call.done.then(() => this.#streams.delete(stream));
    if (!this.#monitored) this.#monitor().catch(() => {}); // it fails only if the client is closed
    return stream;
  }

  /** Checks the member once for all its watches, and ends its silent streams if only another member responds. */
  async #monitor(): Promise<void> {
    const { router, member, closed: signal } = this;
    this.#monitored = true;
    for (;;) {
      await sleep(CHECK_PERIOD_MILLIS, signal, { keepsProcess: false });
      if (this.#streams.size === 0) break;
      const start = performance.now();
      const found = await router
        .find(router.withFirst(member), { deadline: start + CHECK_PERIOD_MILLIS, signal }, true, PATIENCE_MILLIS)
        .catch((error) => (error instanceof ConcordError && !signal.aborted ? error : Promise.reject(error)));
      for (const stream of [...this.#streams].filter(({ heard }) => heard < start)) {
        if (found instanceof ConcordError) {
          stream.interrupt(found);
        } else if (found === member) {
          stream.interrupt(undefined);
        } else {
          router.members = router.withFirst(found);
          stream.end(stream.failure(`${member.endpoint.text} no longer serves the watch`));
        }
      }
    }
    this.#monitored = false;
  }
}

function sizeOf(request: WatchRequest): number {
  if (isRange(request)) return toBinary(WatchRangeRequestSchema, request).length;
  return request.key.length + request.rangeEnd.length;
}
