import { useMemo, useRef, useState } from "react";
import { type ApiError, asApiError, type Query, refreshes, useObserved, useQuery } from "../../api";
import { toHex } from "../../formats";
import { KeyTree, type TreeOptions } from "./tree";

const REFRESH_MILLIS = 3000;

/** The pause between two refreshes, as a multiple of their duration. It bounds the load that a long listing causes. */
const PAUSE_FACTOR = 20;

export interface LoadedTree {
  query: Query<KeyTree>;
  /** Reports the visible rows. */
  show(first: number, end: number): void;
  /** Runs a method of the tree after the running ones. */
  run(task: (tree: KeyTree) => Promise<unknown>): void;
  /** While it is true, no refresh moves the rows. */
  held: { current: boolean };
}

/** Keeps the visible rows of a tree loaded and current. */
export function useKeyTree(options: TreeOptions): LoadedTree {
  const id = [
    options.separator,
    options.revision,
    ...options.ranges.map(({ key, range_end }) => `${toHex(key)}-${toHex(range_end)}`),
  ].join();
  const state = useMemo(
    () => ({
      tree: new KeyTree(options),
      queue: Promise.resolve<unknown>(undefined),
      first: 0,
      end: 0,
      refreshCount: -1,
      dueAt: 0,
    }),
    [id],
  );
  const { tree } = state;
  const held = useRef(false);
  const [failure, setFailure] = useState<{ tree: KeyTree; error: ApiError }>();
  useObserved(tree.changes);

  const enqueue = (task: () => Promise<unknown>) => {
    const result = state.queue.then(task);
    state.queue = result.catch(() => undefined);
    return result;
  };
  const refresh = async () => {
    const refreshCount = refreshes.get();
    const asked = state.refreshCount !== refreshCount;
    const periodic = options.revision === 0n && !held.current && Date.now() >= state.dueAt;
    const begun = Date.now();
    if (state.refreshCount < 0) await tree.start();
    else if (asked || periodic || failure?.tree === tree || query.error) await tree.refresh(state.first, state.end);
    else return;
    await tree.load(state.first, state.end);
    state.refreshCount = refreshCount;
    state.dueAt = Date.now() + PAUSE_FACTOR * (Date.now() - begun);
    setFailure(undefined);
  };
  const query: Query<KeyTree> = useQuery([id], () => enqueue(refresh).then(() => tree), {
    everyMillis: REFRESH_MILLIS,
  });

  const run = (task: (tree: KeyTree) => Promise<unknown>) => {
    enqueue(() => task(tree)).catch((cause) => setFailure({ tree, error: asApiError(cause) }));
  };
  const show = (first: number, end: number) => {
    Object.assign(state, { first, end });
    // The task takes the range of its own time, so a fast scroll loads only the rows at its end.
    run(() => tree.load(state.first, state.end));
  };
  const error = query.error ?? (failure?.tree === tree ? failure.error : undefined);
  return { query: { ...query, data: query.data === tree ? tree : undefined, error }, show, run, held };
}
