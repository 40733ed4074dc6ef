import { setMaxListeners } from "node:events";

const MAX_TIMER_MILLIS = 2 ** 31 - 1;

/** A signal that follows others until it is aborted. In Node 20, `AbortSignal.any` leaks with a long-lived signal. */
export class Scope extends AbortController {
  constructor(...parents: (AbortSignal | undefined)[]) {
    super();
    setMaxListeners(0, this.signal);
    for (const parent of parents) {
      if (parent)
        onAbort(
          this.signal,
          onAbort(parent, () => this.abort(parent.reason)),
        );
    }
  }

  [Symbol.dispose](): void {
    this.abort("the scope has ended");
  }
}

/** Runs `action` when the signal is or becomes aborted. Returns the function that stops listening. */
export function onAbort(signal: AbortSignal, action: () => void): () => void {
  if (signal.aborted) action();
  else signal.addEventListener("abort", action, { once: true });
  return () => signal.removeEventListener("abort", action);
}

/** Returns whether `work` settles in time. It throws only the reason of the signal. */
export async function settles(
  work: Promise<unknown> | undefined,
  millis: number,
  signal: AbortSignal,
  { keepsProcess = true } = {},
): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  let stop = () => {};
  try {
    return await new Promise((resolve, reject) => {
      const settled = () => resolve(true);
      timer = setTimeout(resolve, Math.min(Math.max(0, millis), MAX_TIMER_MILLIS), false);
      if (!keepsProcess) timer.unref();
      stop = onAbort(signal, () => reject(signal.reason));
      work?.then(settled, settled);
    });
  } finally {
    clearTimeout(timer);
    stop();
  }
}

export async function sleep(millis: number, signal: AbortSignal, options?: { keepsProcess: boolean }): Promise<void> {
  await settles(undefined, millis, signal, options);
}

/** Wakes its waiters in their order. Unlike a promise, it keeps nothing of a wait that has ended. */
export class Notifier {
  readonly #waiters = new Set<() => void>();

  /** Returns whether a notification came in time. */
  async wait(millis: number, signal: AbortSignal): Promise<boolean> {
    let wake = () => {};
    const notified = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#waiters.add(wake);
    try {
      return await settles(notified, millis, signal);
    } finally {
      this.#waiters.delete(wake);
    }
  }

  notify(): void {
    for (const wake of this.#waiters) wake();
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
