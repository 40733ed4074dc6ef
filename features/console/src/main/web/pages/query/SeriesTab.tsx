import { ChartLine } from "lucide-static";
import { useId, useState } from "react";
import { DEFAULT_KEYSPACE, useCall, useQuery } from "../../api";
import {
  Button,
  Chart,
  Command,
  Empty,
  FilterInput,
  goTo,
  Loaded,
  Notice,
  Panel,
  Select,
  TextInput,
  useKeyspace,
  useParam,
} from "../../ui";
import { CsvButton } from "./CsvButton";
import { MAX_LINES, MEASURES, readLines, SPANS, selectorOf } from "./series";

const digits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 5 });

function SeriesChart({ names }: { names: string[] }) {
  const keyspace = useKeyspace();
  const listId = useId();
  const [chosen, setSelector] = useParam("selector");
  const [spanName, setSpan] = useParam("span", "1d");
  const [measureName, setMeasure] = useParam("measure", "AVG");
  const [until, setUntil] = useParam("until", "", { replace: true });
  const [draft, setDraft] = useState<string>();
  const selector = chosen || names[0];
  const span = SPANS.find((each) => each.value === spanName) ?? SPANS[0];
  const measure = MEASURES.find((each) => each.value === measureName) ?? MEASURES[0];
  const end = Date.parse(until);
  const lines = useQuery(
    [selector, span, measure, until],
    (signal) => readLines(selector, span, end || Date.now(), measure.value, signal),
    { everyMillis: end ? undefined : 10_000 },
  );
  return (
    <div className="stack">
      <form
        className="query-filters"
        onSubmit={(event) => {
          event.preventDefault();
          setSelector(draft ?? selector);
          setDraft(undefined);
        }}
      >
        <FilterInput
          mono
          label="Selector"
          placeholder={'name{label="value"}'}
          list={listId}
          value={draft ?? selector}
          onChange={setDraft}
        />
        <datalist id={listId}>
          {names.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <Button type="submit" variant="primary">
          Show
        </Button>
        <Select aria-label="Measure" options={MEASURES} value={measure.value} onChange={setMeasure} />
        <Select aria-label="Time span" options={SPANS} value={span.value} onChange={setSpan} />
        <span className="row">
          <span className="muted">until</span>
          <TextInput type="datetime-local" aria-label="Until" title="Empty: now" value={until} onChange={setUntil} />
        </span>
      </form>
      <Loaded query={lines}>
        {({ times, series, range, more }) => (
          <>
            {more && (
              <Notice tone="warning">{`The chart has the first ${MAX_LINES} series. Add a label to the selector.`}</Notice>
            )}
            <Chart
              title={`${measure.label} in steps of ${span.stepText}`}
              dated
              times={times}
              series={series}
              range={range}
              height={340}
              format={digits.format}
            />
            <div className="row">
              <CsvButton
                name={selector}
                rows={() => [
                  ["time", ...series.map((line) => line.label)],
                  ...times.map((time, row) => [
                    new Date(time).toISOString(),
                    ...series.map((line) => line.values[row] ?? Number.NaN),
                  ]),
                ]}
              />
            </div>
            <Command
              words={[
                "series",
                "range",
                keyspace,
                selector,
                ...(end
                  ? [`--from=${new Date(range[0]).toISOString()}`, `--to=${new Date(range[1]).toISOString()}`]
                  : [`--from=-${span.value}`]),
                `--step=${span.stepText}`,
                `--${measure.value.toLowerCase()}`,
              ]}
            />
          </>
        )}
      </Loaded>
    </div>
  );
}

function OtherKeyspaces() {
  const all = useCall("Series/ListKeyspaces", {}, { keyspace: DEFAULT_KEYSPACE }).data?.keyspaces ?? [];
  const open = all
    .slice(0, 6)
    .map(({ name }) => (
      <Button key={name} onClick={() => goTo("query", { tab: "series", keyspace: name })}>{`Open ${name}`}</Button>
    ));
  return (
    <Panel>
      <Empty icon={ChartLine} title="This keyspace is not for time series" action={<div className="row">{open}</div>}>
        Series have a keyspace of their own. <code>concord series create NAME</code> makes one.
      </Empty>
    </Panel>
  );
}

/** A chart of the series in the selected keyspace. */
export function SeriesTab() {
  const keyspace = useKeyspace();
  const list = useCall("Series/List", {}, { enabled: keyspace !== DEFAULT_KEYSPACE });
  if (keyspace === DEFAULT_KEYSPACE || list.error?.message.includes("not for series")) return <OtherKeyspaces />;
  return (
    <Loaded query={list}>
      {({ series }) =>
        series.length > 0 ? (
          <SeriesChart names={[...new Set(series.map((each) => selectorOf(each.name)))]} />
        ) : (
          <Panel>
            <Empty icon={ChartLine} title="No series yet">
              <code>{`concord series append ${keyspace} temperature 21.5`}</code> stores the first point.
            </Empty>
          </Panel>
        )
      }
    </Loaded>
  );
}
