import { type ReactNode, useEffect, useRef, useState } from "react";
import { formatCount } from "../../formats";
import { Meter } from "../../ui";
import type { Progress } from "./transfer";

/** Runs a long task of a dialog with a bar. The task stops when the dialog closes. */
export function useProgress(): [
  bar: ReactNode,
  run: <T>(label: string, total: number, task: (progress: Progress) => Promise<T>) => Promise<T>,
] {
  const [state, setState] = useState<{ label: string; done: number; total: number }>();
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const run = async <T,>(label: string, total: number, task: (progress: Progress) => Promise<T>) => {
    running.current?.abort();
    const controller = new AbortController();
    running.current = controller;
    const report = (done: number) => controller.signal.aborted || setState({ label, done, total });
    report(0);
    try {
      return await task({ signal: controller.signal, report });
    } finally {
      if (running.current === controller) setState(undefined);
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
