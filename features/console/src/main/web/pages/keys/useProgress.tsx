import { type ReactNode, useRef, useState } from "react";
import { formatCount } from "../../formats";
import { Meter } from "../../ui";
import type { Progress } from "./transfer";

type Run = <T>(
  label: string,
  total: number,
  signal: AbortSignal,
  task: (progress: Progress) => Promise<T>,
) => Promise<T>;

/** Runs a long task of a dialog with a bar, which shows the task that was started last. */
export function useProgress(): [bar: ReactNode, run: Run] {
  const [state, setState] = useState<{ label: string; done: number; total: number }>();
  const latest = useRef<AbortSignal>(undefined);
  const run: Run = async (label, total, signal, task) => {
    latest.current = signal;
    const report = (done: number) => latest.current === signal && setState({ label, done, total });
    report(0);
    try {
      return await task({ signal, report });
    } finally {
      if (latest.current === signal) setState(undefined);
    }
  };
  const bar = state && (
    <div className="row small muted number">
      {state.label} {formatCount(state.done)} of {formatCount(state.total)}
      <Meter label={state.label} part={state.done / Math.max(1, state.total)} />
    </div>
  );
  return [bar, run];
}
