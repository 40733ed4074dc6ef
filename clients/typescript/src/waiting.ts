import { setMaxListeners } from "node:events";

const MAX_TIMER_MILLIS = 2 ** 31 - 1;
const ACTIONS = Symbol("the actions at the abort of a scope");

/** Adding a listener to a signal searches all its listeners, and that of a client has one for each watch. */
type Signal = AbortSignal & { [ACTIONS]?: Set<() => void> };

export interface Limits {
  /** On the clock `performance.now()`. */
  deadline: number;
  signal: AbortSignal;
}

/** A signal that follows others until it is aborted. It then removes its listeners from them. */
export class Scope extends AbortController {
  readonly #actions = new Set<() => void>();

  constructor(...parents: (AbortSignal | undefined)[]) {
    super();
    setMaxListeners(0, this.signal);
    (this.signal as Signal)[ACTIONS] = this.#actions;
    for (const parent of parents) {
      if (parent)
        onAbort(
          this.signal,
          onAbort(parent, () => this.abort(parent.reason)),
        );
    }
  }

  override abort(reason: unknown): void {
    if (this.signal.aborted) return;
    super.abort(reason);
    for (const action of this.#actions) action();
    this.#actions.clear();
  }

  [Symbol.dispose](): void {
    this.abort("the scope has ended");
  }
}

/** Runs `action` when the signal is or becomes aborted. Returns the function that stops listening. */
export function onAbort(signal: Signal, action: () => void): () => void {
  const actions = signal[ACTIONS];
  if (signal.aborted) action();
  else if (actions) actions.add(action);
  else signal.addEventListener("abort", action, { once: true });
  return actions ? () => actions.delete(action) : () => signal.removeEventListener("abort", action);
}

/** Returns whether `work` settles in time. It throws only the reason of the signal. */
export async function settles(
  work: Promise<unknown> | undefined,
  millis: number,
  signal: AbortSignal | undefined,
  { keepsProcess = true } = {},
): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  let stop = () => {};
  try {
    return await new Promise((resolve, reject) => {
      const settled = () => resolve(true);
      timer = setTimeout(resolve, Math.min(Math.max(0, millis), MAX_TIMER_MILLIS), false);
      if (!keepsProcess) timer.unref();
      if (signal) stop = onAbort(signal, () => reject(signal.reason));
      work?.then(settled, settled);
    });
  } finally {
    clearTimeout(timer);
    stop();
  }
}

export async function sleep(millis: number, signal?: AbortSignal, options?: { keepsProcess: boolean }): Promise<void> {
  await settles(undefined, millis, signal, options);
}

/** Wakes its waiters in their order. Unlike a promise, it keeps nothing of a wait that has ended. */
export class Notifier {
  /** It is undefined without waiters, which saves memory for each idle watch. */
  #waiters?: Set<() => void>;

  /** Returns whether a notification came in time. */
  async wait(millis = Infinity, signal?: AbortSignal): Promise<boolean> {
    let wake = () => {};
    const notified = new Promise<boolean>((resolve) => {
      wake = () => resolve(true);
    });
    this.#waiters ??= new Set();
    this.#waiters.add(wake);
    try {
      return await (millis === Infinity && !signal ? notified : settles(notified, millis, signal));
    } finally {
      this.#waiters?.delete(wake);
    }
  }

  notify(): void {
    for (const wake of this.#waiters ?? []) wake();
    this.#waiters = undefined;
  }
}

export function notNegative(name: string, value: number): number {
  if (!(Number.isFinite(value) && value >= 0)) throw new RangeError(`${name} is ${value}: give 0 or a positive number`);
  return value;
}

export function positive(name: string, value: number): number {
  if (typeof value !== "number") throw new RangeError(`${name} is a ${typeof value}: give a positive number`);
  if (!(Number.isFinite(value) && value > 0)) throw new RangeError(`${name} is ${value}: give a positive number`);
  return value;
}
