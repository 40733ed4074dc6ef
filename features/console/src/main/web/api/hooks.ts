// Queries and streams as React hooks. All of them stop while the tab is hidden.
import { useCallback, useEffect, useRef, useState } from "react";
import { type CallOptions, call, openStream } from "./calls";
import { encodeRequest, type Method, type RequestOf, type ResponseOf } from "./codec";
import { type ApiError, asApiError } from "./errors";
import { Observable, useObserved } from "./observable";
import { logins, refreshes } from "./session";

const RETRY_MILLIS = 2000;

const tabVisible = new Observable(!document.hidden);
document.addEventListener("visibilitychange", () => tabVisible.set(!document.hidden));

export interface Query<T> {
  /** The last result. It stays after an error. */
  data?: T;
  /** The error of the last attempt. */
  error?: ApiError;
  /** The time of `data`. */
  updatedAt?: number;
  reload(): void;
}

export interface QueryOptions {
  /** Pause between two loads. Without it, the query loads once, and again after `refreshAll` or a transient error. */
  everyMillis?: number;
  /** False: loads nothing. */
  enabled?: boolean;
  /** Shows the data of the previous key until the new data has arrived, as while a filter is typed. */
  keepPrevious?: boolean;
}

/** Runs `load`, and again when `key` changes. The key may hold bytes, bigints and objects; it is compared by value. */
export function useQuery<T>(
  key: unknown[],
  load: (signal: AbortSignal) => Promise<T>,
  options: QueryOptions = {},
): Query<T> {
  const { everyMillis, enabled = true, keepPrevious = false } = options;
  const id = encodeRequest(key);
  const [state, setState] = useState<Omit<Query<T>, "reload"> & { id?: string }>({});
  const [reloads, setReloads] = useState(0);
  const refreshCount = useObserved(refreshes);
  const active = useObserved(tabVisible) && enabled;
  const latest = useRef(load);
  latest.current = load;

  // The two counters restart the query.
  useEffect(() => {
    if (!active) return;
    const controller = new AbortController();
    let timer: number | undefined;
    const run = async () => {
      let pauseMillis = everyMillis;
      try {
        const data = await latest.current(controller.signal);
        if (controller.signal.aborted) return;
        setState({ id, data, updatedAt: Date.now() });
      } catch (cause) {
        if (controller.signal.aborted) return;
        const error = asApiError(cause);
        setState((old) => (old.id === id ? { ...old, error } : { id, error }));
        // Each refused call would be an entry of the audit log.
        if (error.needsLogin || error.code === "PERMISSION_DENIED") pauseMillis = undefined;
        else if (error.transient) pauseMillis = Math.min(everyMillis ?? RETRY_MILLIS, RETRY_MILLIS);
      }
      if (pauseMillis !== undefined) timer = window.setTimeout(run, pauseMillis);
    };
    void run();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [id, active, everyMillis, reloads, refreshCount]);

  const reload = useCallback(() => setReloads((count) => count + 1), []);
  if (!enabled || (state.id !== id && !keepPrevious)) return { reload };
  return { data: state.data, error: state.error, updatedAt: state.updatedAt, reload };
}

/** A query of one call. */
export function useCall<M extends Method>(
  method: M,
  request: RequestOf<M>,
  options: QueryOptions & CallOptions = {},
): Query<ResponseOf<M>> {
  return useQuery(
    [method, request, options.keyspace],
    (signal) => call(method, request, { ...options, signal }),
    options,
  );
}

export interface StreamState {
  /** Whether the present connection has delivered a message. */
  live: boolean;
  error?: ApiError;
  reload(): void;
}

/**
 * Keeps a stream open, and opens it again when `key` changes, after a lost connection and after a login.
 * `request` runs for each connection, so it can continue behind the last message.
 */
export function useStream<M extends Method>(
  key: unknown[],
  method: M,
  request: () => RequestOf<M>,
  onMessage: (response: ResponseOf<M>) => void,
  options: { enabled?: boolean; keyspace?: string } = {},
): StreamState {
  const { enabled = true, keyspace } = options;
  const id = encodeRequest(key);
  const [state, setState] = useState<Omit<StreamState, "reload">>({ live: false });
  const [reloads, setReloads] = useState(0);
  const tokens = useObserved(logins);
  const active = useObserved(tabVisible) && enabled;
  const latest = useRef({ request, onMessage });
  latest.current = { request, onMessage };

  // The key, the counter and the tokens restart the stream.
  useEffect(() => {
    if (!active) return;
    let timer: number | undefined;
    const receive = (response: ResponseOf<M>) => {
      setState((old) => (old.live ? old : { live: true }));
      latest.current.onMessage(response);
    };
    const end = (error?: ApiError) => {
      setState({ live: false, error });
      if (error && !error.transient) return;
      timer = window.setTimeout(() => {
        stream = open();
      }, RETRY_MILLIS / 2);
    };
    const open = () => openStream(method, latest.current.request(), receive, end, { keyspace });
    let stream = open();
    return () => {
      clearTimeout(timer);
      stream.close();
      setState({ live: false });
    };
  }, [id, method, keyspace, active, reloads, tokens]);

  const reload = useCallback(() => setReloads((count) => count + 1), []);
  return { ...state, reload };
}

/** The present time, renewed at this interval. For ages and countdowns. */
export function useNow(everyMillis = 1000): number {
  const [now, setNow] = useState(Date.now);
  const visible = useObserved(tabVisible);
  useEffect(() => {
    if (!visible) return;
    const timer = setInterval(() => setNow(Date.now()), everyMillis);
    return () => clearInterval(timer);
  }, [everyMillis, visible]);
  return now;
}
