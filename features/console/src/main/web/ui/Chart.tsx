import { ChartLine, Table2 } from "lucide-static";
import { useId, useLayoutEffect, useRef, useState } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { useObserved } from "../api";
import { escapeText, formatCompact, formatDateTime, formatTime } from "../formats";
import { Button } from "./controls";
import { seriesColor } from "./display";
import { ErrorBoundary } from "./states";
import { Table } from "./Table";
import { darkTheme, resolveColor } from "./theme";
import "./chart.css";

export interface Series {
  label: string;
  /** One value for each time. Null is a missing sample, which leaves a gap. The line crosses an undefined one. */
  values: (number | null | undefined)[];
  /** A CSS colour, such as `memberColor(id)`. Default: by position. */
  color?: string;
  dashed?: boolean;
}

export interface ChartProps {
  title: string;
  /** Unix times in milliseconds, ascending. */
  times: number[];
  series: Series[];
  /** Formats the axis and the legend. Default: `formatCompact`. */
  format?(value: number): string;
  /** The steps of the axis are powers of 2, as for sizes. */
  binary?: boolean;
  /** Events, drawn as vertical lines. */
  marks?: { time: number; label: string }[];
  /** The shown times. Default: those of the samples. */
  range?: [from: number, to: number];
  /** The times span days, so they are shown with their dates. */
  dated?: boolean;
  height?: number;
}

const BINARY_STEPS = Array.from({ length: 60 }, (_, exponent) => 2 ** exponent);
const MARK_DISTANCE_PIXELS = 6;

/** A card with a line chart, and a button that shows the same data as a table. All charts share one cursor. */
export function Chart(props: ChartProps) {
  const { title, times, series, format = formatCompact, height = 132 } = props;
  const timeText = props.dated ? formatDateTime : formatTime;
  const id = useId();
  const [asTable, setAsTable] = useState(false);
  const [cursor, setCursor] = useState<{ index: number; mark?: string }>();
  const text = (value: number | null | undefined) => (value === null || value === undefined ? "–" : format(value));
  return (
    <figure className="panel chart" aria-labelledby={id}>
      <div className="chart-header">
        <h2 id={id}>{title}</h2>
        <span className="faint small number truncate grow">
          {cursor &&
            times[cursor.index] !== undefined &&
            [timeText(times[cursor.index]), cursor.mark].filter(Boolean).join(" · ")}
        </span>
        <Button
          variant="ghost"
          small
          icon={asTable ? ChartLine : Table2}
          label={`Show ${title} as a ${asTable ? "chart" : "table"}`}
          onClick={() => setAsTable(!asTable)}
        />
      </div>
      <div className="chart-body" style={{ height }}>
        <ErrorBoundary>
          {asTable ? (
            <Table
              label={title}
              rows={times.map((_, index) => times.length - 1 - index)}
              rowKey={(index) => String(times[index])}
              columns={[
                { title: "Time", width: props.dated ? 168 : 84, cell: (index) => timeText(times[index]) },
                ...series.map((line) => ({
                  title: escapeText(line.label),
                  numeric: true,
                  cell: (index: number) => text(line.values[index]),
                })),
              ]}
            />
          ) : series.every((line) => line.values.every((value) => typeof value !== "number")) ? (
            <p className="chart-empty">No samples in this time</p>
          ) : (
            <Plot {...props} format={format} height={height} onCursor={setCursor} />
          )}
        </ErrorBoundary>
      </div>
      <ul className="chart-legend">
        {series.map((line, index) => (
          <li key={line.label}>
            <span
              className={line.dashed ? "chart-key chart-key-dashed" : "chart-key"}
              style={{ color: line.color ?? seriesColor(index) }}
            />
            <span className="muted truncate">{escapeText(line.label)}</span>
            <span className="number">{text(line.values[cursor?.index ?? times.length - 1])}</span>
          </li>
        ))}
      </ul>
    </figure>
  );
}

type PlotProps = ChartProps &
  Required<Pick<ChartProps, "format" | "height">> & { onCursor(cursor?: { index: number; mark?: string }): void };

function Plot(props: PlotProps) {
  const { title, times, series, height, marks, range } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const shape = JSON.stringify([useObserved(darkTheme), height, series.map((line) => [line.color, line.dashed])]);

  // `shape` has all that the options depend on.
  useLayoutEffect(() => {
    const element = box.current as HTMLDivElement;
    const chart = new uPlot(
      plotOptions(() => latest.current, element.clientWidth),
      [[], ...series.map(() => [])],
      element,
    );
    plot.current = chart;
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [shape]);

  // A new plot, new marks and a new range need a drawing, too.
  useLayoutEffect(() => {
    plot.current?.setData([times, ...series.map((line) => line.values)]);
  }, [shape, times, series, marks, range]);

  return <div ref={box} role="img" aria-label={`Chart of ${title}`} />;
}

function plotOptions(props: () => PlotProps, width: number): uPlot.Options {
  const { series, height, binary } = props();
  const faint = resolveColor("var(--text-faint)");
  const markColor = resolveColor("var(--border-strong)");
  const axis = { stroke: faint, font: `11px ${getComputedStyle(document.body).fontFamily}`, ticks: { show: false } };
  const drawMarks = (chart: uPlot) => {
    const { ctx, bbox } = chart;
    const unit = devicePixelRatio;
    ctx.save();
    ctx.fillStyle = markColor;
    for (const mark of props().marks ?? []) {
      const x = Math.round(chart.valToPos(mark.time, "x", true));
      if (!(x >= bbox.left && x <= bbox.left + bbox.width)) continue;
      for (let y = 0; y < bbox.height; y += 5 * unit) ctx.fillRect(x, bbox.top + y, unit, 2 * unit);
      ctx.fill(new Path2D(`M${x - 2.5 * unit} ${bbox.top - 4 * unit}h${6 * unit}l${-3 * unit} ${4 * unit}z`));
    }
    ctx.restore();
  };
  const reportCursor = (chart: uPlot) => {
    const { idx, left = -1 } = chart.cursor;
    const near = props().marks?.findLast(
      (mark) => Math.abs(chart.valToPos(mark.time, "x") - left) <= MARK_DISTANCE_PIXELS,
    );
    props().onCursor(
      idx === null || idx === undefined || left < 0 ? undefined : { index: idx, mark: near && escapeText(near.label) },
    );
  };
  return {
    width,
    height,
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, sync: { key: "console" }, drag: { x: false, y: false }, points: { size: 6 } },
    scales: {
      x: { range: (_, from, to) => props().range ?? [from, to] },
      y: { range: (_, min, max) => [min < 0 ? min * 1.15 : 0, max > 0 ? max * 1.15 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        gap: 6,
        space: (_, __, from, to) => (to - from < 200_000 ? 76 : 44),
        grid: { show: false },
        values: (_, ticks, __, ___, step) =>
          ticks.map((time) =>
            props().dated && formatTime(time) === "00:00:00"
              ? formatDateTime(time).slice(5, 10)
              : formatTime(time).slice(0, step < 60_000 ? 8 : 5),
          ),
      },
      {
        ...axis,
        size: (_, labels) => Math.max(44, 22 + 6.2 * Math.max(0, ...(labels ?? []).map((label) => label.length))),
        gap: 8,
        space: 22,
        incrs: binary ? BINARY_STEPS : undefined,
        grid: { stroke: resolveColor("var(--border-faint)"), width: 1 },
        values: (_, ticks) => ticks.map((value) => (value === 0 ? "0" : props().format(value))),
      },
    ],
    series: [
      {},
      ...series.map((line, index): uPlot.Series => {
        const color = resolveColor(line.color ?? seriesColor(index));
        return {
          stroke: color,
          width: 1.5,
          dash: line.dashed ? [4 * devicePixelRatio, 3 * devicePixelRatio] : undefined,
          fill: series.length <= 2 && !line.dashed ? color.replace("rgb(", "rgba(").replace(")", ", 0.07)") : undefined,
          points: { show: false, size: 3, fill: color, filter: (chart, at) => isolatedSamples(chart.data[at]) },
        };
      }),
    ],
    hooks: { draw: [drawMarks], setCursor: [reportCursor] },
  };
}

/** A sample between two gaps has no line, so it gets a point. */
function isolatedSamples(values: ArrayLike<number | null | undefined>): number[] {
  const isGap = (index: number) => index < 0 || index >= values.length || values[index] === null;
  return Array.from(values, (_, index) => index).filter(
    (index) => typeof values[index] === "number" && isGap(index - 1) && isGap(index + 1),
  );
}
