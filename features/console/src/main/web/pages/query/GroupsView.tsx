import { type Input, useCall, type v1 } from "../../api";
import { escapeText, formatCount, plural } from "../../formats";
import {
  Checkbox,
  Command,
  Empty,
  Panel,
  Segmented,
  Select,
  Table,
  TextInput,
  Toolbar,
  useParam,
  useSetParams,
} from "../../ui";
import { choices } from "./Conditions";
import { CsvButton, numberCell } from "./CsvButton";
import { IndexResult } from "./IndexResult";
import { fieldsOf, type Selection, typeOf } from "./model";

const MAX_ROWS = 1000;
const MAX_BARS = 60;

/** The characters of a time that each unit needs. */
const UNITS = new Map([
  ["minute", 16],
  ["hour", 16],
  ["day", 10],
  ["week", 10],
  ["month", 7],
  ["quarter", 7],
  ["year", 4],
]);

interface Measure {
  label: string;
  option: string;
  request: Input<v1.GroupMeasure>;
}

function measuresOf(field: string): Measure[] {
  const count = { label: "count", option: "--count", request: {} };
  if (!field) return [count];
  const exact = (["SUM", "MIN", "MAX", "AVG"] as const).map((name) => ({
    label: name.toLowerCase(),
    option: `--${name.toLowerCase()}=${field}`,
    request: { function: name, field },
  }));
  const percentiles = [50, 95].map(
    (percent): Measure => ({
      label: `p${percent}`,
      option: `--percentile=${field}:${percent}`,
      request: { function: "PERCENTILE", field, percent },
    }),
  );
  return [count, ...exact, ...percentiles];
}

function formatValue(value = Number.NaN): string {
  if (Number.isNaN(value)) return "–";
  return value.toLocaleString(
    "en-US",
    Math.abs(value) < 1 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 2 },
  );
}

function Bars({ bars }: { bars: { name: string; value: number }[] }) {
  const values = bars.map(({ value }) => (Number.isFinite(value) ? value : 0));
  const least = Math.min(0, ...values);
  const percent = (value: number) => `${(100 * value) / (Math.max(0, ...values) - least || 1)}%`;
  return (
    <ol className="query-bars" aria-label="Chart">
      {bars.map(({ name, value }, at) => (
        <li key={name}>
          <bdi className="truncate" title={name}>
            {name}
          </bdi>
          <span
            className="query-bar"
            style={{ marginLeft: percent(Math.min(0, values[at]) - least), width: percent(Math.abs(values[at])) }}
          />
          <span className="number">{formatValue(value)}</span>
        </li>
      ))}
    </ol>
  );
}

/** Numbers for the groups of the matching keys, as a chart and a table. */
export function GroupsView({ selection }: { selection: Selection }) {
  const { index, query } = selection;
  const groupable = fieldsOf(index, "KEYWORD", "NUMBER", "TIME");
  const numbers = fieldsOf(index, "NUMBER");
  const setParams = useSetParams();
  const [field] = useParam("group", groupable[0]);
  const type = typeOf(index, field);
  const [step, setStep] = useParam("step", type === "TIME" ? "month" : "", { replace: true });
  const [measured, setMeasured] = useParam("of", numbers[0]);
  const [charted, setCharted] = useParam("chart", "count");
  const [invalid, setInvalid] = useParam("invalid", "");
  const measures = measuresOf(measured);
  const shown = Math.max(
    0,
    measures.findIndex((each) => each.label === charted),
  );
  const by =
    type === "TIME"
      ? { field, unit: step.toUpperCase() as v1.FieldGrouping["unit"] }
      : { field, interval: Number(step.replace(",", ".")) || 0 };
  const largestFirst = type === "KEYWORD";
  const result = useCall("Indexes/Aggregate", {
    query,
    by: field ? [by] : [],
    measures: measures.map((each) => each.request),
    order_by: largestFirst ? -1 - shown : 0,
    limit: MAX_ROWS,
    skip_invalid: invalid === "skip",
  });
  const { rows = [], groups = 0n } = result.data ?? {};
  const nameOf = ({ group: [value] }: v1.AggregateRow) =>
    !value ? "All keys" : value.missing ? "(missing)" : escapeText(value.text.slice(0, UNITS.get(step)));
  const csv = () => [
    [field, ...measures.map((each) => each.label)],
    ...rows.map(({ group: [value], values, exact }) => [
      type === "NUMBER" ? numberCell(value.text) : (value?.text ?? ""),
      ...values.map((near, at) => (exact[at] ? numberCell(exact[at]) : near)),
    ]),
  ];
  const options = [
    ...(field ? [`--group-by=${field}${step && `:${by.interval ?? step}`}`] : []),
    ...measures.map((each) => each.option),
    ...(largestFirst ? [`--order=${measures[shown].label}:desc`] : []),
    ...(invalid === "skip" ? ["--skip-invalid"] : []),
  ];
  return (
    <>
      <Panel
        flush
        title="Groups"
        detail={
          result.data &&
          `${formatCount(rows.length)} of ${plural(groups, "group")}${rows.length > MAX_BARS ? `; the chart has the first ${MAX_BARS}` : ""}`
        }
        actions={<CsvButton name={index.name} rows={csv} />}
      >
        {field && (
          <Toolbar>
            <span className="muted">Group by</span>
            <Select
              aria-label="Group by"
              options={choices(groupable)}
              value={field}
              onChange={(group) => setParams({ group, step: undefined })}
            />
            {type === "TIME" && (
              <Select
                aria-label="Unit"
                options={[...UNITS.keys()].map((value) => ({ value, label: `${value} in UTC` }))}
                value={step}
                onChange={setStep}
              />
            )}
            {type === "NUMBER" && (
              <TextInput
                className="query-step"
                aria-label="Interval"
                placeholder="Interval"
                value={step}
                onChange={setStep}
              />
            )}
            <span className="grow" />
            <Segmented
              label="Measure of the chart"
              options={choices(measures.map((each) => each.label))}
              value={measures[shown].label}
              onChange={setCharted}
            />
            {measured && (
              <Select aria-label="Measured field" options={choices(numbers)} value={measured} onChange={setMeasured} />
            )}
          </Toolbar>
        )}
        {(invalid === "skip" || result.error?.message.includes("skip_invalid")) && (
          <Toolbar>
            <Checkbox
              label="Treat invalid values as absent"
              checked={invalid === "skip"}
              onChange={(skips) => setInvalid(skips ? "skip" : "")}
            />
          </Toolbar>
        )}
        <IndexResult query={result}>
          {() => (
            <>
              <Bars bars={rows.slice(0, MAX_BARS).map((row) => ({ name: nameOf(row), value: row.values[shown] }))} />
              <Table
                label="Groups"
                rows={rows}
                maxRows={12}
                rowKey={(row) => JSON.stringify(row.group)}
                empty={<Empty title="No key matches">Use fewer words or conditions.</Empty>}
                columns={[
                  { title: "Group", grow: 2, cell: nameOf },
                  ...measures.map(({ label }, at) => ({
                    title: label,
                    numeric: true,
                    cell: (row: v1.AggregateRow) =>
                      /^-?\d+$/.test(row.exact[at] ?? "") ? row.exact[at] : formatValue(row.values[at]),
                  })),
                ]}
              />
            </>
          )}
        </IndexResult>
      </Panel>
      <Command words={selection.command("aggregate", options)} />
    </>
  );
}
