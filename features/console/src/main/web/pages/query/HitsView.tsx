import { Fragment } from "react";
import { type Input, useCall, type v1 } from "../../api";
import { escapeBytes, escapeText, formatCount, NO_BYTES, plural } from "../../formats";
import {
  type Column,
  Command,
  Empty,
  goTo,
  KeyText,
  Panel,
  Segmented,
  Select,
  Table,
  Toolbar,
  useParam,
} from "../../ui";
import { CsvButton, numberCell } from "./CsvButton";
import { IndexResult } from "./IndexResult";
import { fieldsOf, type Selection, typeOf } from "./model";
import { type Place, PlacePlot } from "./PlacePlot";

const LIMITS = ["100", "1000"].map((value) => ({ value, label: `${value} hits` }));
const MAX_PLACES = 5000;
const MIN_SHARED_BYTES = 4;
const NARROW_DIGITS = 9;

const keyOf = (hit: v1.SearchHit) => hit.kv?.key ?? NO_BYTES;
const valuesOf = (hit: v1.SearchHit, path: string) => hit.fields.find((each) => each.field === path)?.values ?? [];

/** The length of the start that all keys share, up to a separator. 0 if it is too short to matter. */
function sharedBytes([first = NO_BYTES, ...others]: Uint8Array[]): number {
  let shared = 0;
  for (let at = 0; at < first.length - 1 && others.every((key) => key[at] === first[at]); at++) {
    if ("/:._-".includes(String.fromCharCode(first[at]))) shared = at;
  }
  return shared < MIN_SHARED_BYTES ? 0 : shared;
}

interface Order {
  /** The option of the command. */
  value: string;
  label: string;
  request?: Input<v1.HitOrder>;
}

function ordersOf({ index, query }: Selection): Order[] {
  const orders: Order[] = [{ value: "", label: query.text ? "Best match first" : "By key" }];
  for (const { field, circle } of query.where ?? []) {
    const nearest = circle?.center;
    if (nearest)
      orders.push({
        value: `--nearest=${field}:${nearest.lat},${nearest.lon}`,
        label: "Nearest first",
        request: { field, nearest },
      });
  }
  for (const field of fieldsOf(index, "KEYWORD", "NUMBER", "TIME")) {
    orders.push({ value: `--order=${field}`, label: `${escapeText(field)}, ascending`, request: { field } });
    orders.push({
      value: `--order=${field}:desc`,
      label: `${escapeText(field)}, descending`,
      request: { field, descending: true },
    });
  }
  return orders;
}

function Highlighted({ passage: { text, matches } }: { passage: v1.SearchHit_Passage }) {
  return (
    <bdi className="truncate" title={escapeText(text)}>
      {matches.map(({ start, end }, at) => (
        <Fragment key={start}>
          {escapeText(text.slice(matches[at - 1]?.end ?? 0, start))}
          <mark className="query-match">{escapeText(text.slice(start, end))}</mark>
        </Fragment>
      ))}
      {escapeText(text.slice(matches.at(-1)?.end ?? 0))}
    </bdi>
  );
}

function column(index: v1.IndexDeclaration, path: string, hits: v1.SearchHit[]): Column<v1.SearchHit> {
  const type = typeOf(index, path);
  const wide = type === "NUMBER" && hits.some((hit) => valuesOf(hit, path).join().length > NARROW_DIGITS);
  return {
    title: escapeText(path),
    numeric: type === "NUMBER",
    grow: type === "TEXT" ? 4 : wide ? 3 : type === "TIME" || type === "GEO" ? 2 : 1,
    cell: (hit) => {
      const passage = hit.passages.find((each) => each.field === path);
      return passage ? <Highlighted passage={passage} /> : escapeText(valuesOf(hit, path).join(" | ").slice(0, 500));
    },
  };
}

function placesOf(hits: v1.SearchHit[], fields: string[]): Place[] {
  const places = hits.flatMap((hit) =>
    fields
      .flatMap((path) => valuesOf(hit, path))
      .map((text) => {
        const [lat, lon] = text.split(",").map(Number);
        return { name: escapeBytes(keyOf(hit)), lat, lon };
      }),
  );
  return places.slice(0, MAX_PLACES);
}

/** The matching keys as a table, or as a plot of their places. */
export function HitsView({ selection }: { selection: Selection }) {
  const { index, query } = selection;
  const [chosen, setOrder] = useParam("order");
  const [limit, setLimit] = useParam("limit", "100");
  const [view, setView] = useParam("view", "table");
  const orders = ordersOf(selection);
  const order = orders.find((each) => each.value === chosen) ?? orders[0];
  const search = useCall(
    "Indexes/Search",
    {
      query,
      order: order.request && [order.request],
      limit: Number(limit),
      highlight: true,
      fields: true,
      keys_only: true,
      count: true,
    },
    { keepPrevious: true },
  );
  const paths = [...new Set(index.fields.map((field) => field.path))];
  const geo = fieldsOf(index, "GEO");
  const { hits = [], count = 0n } = search.data ?? {};
  const places = placesOf(hits, geo);
  const shared = sharedBytes(hits.map(keyOf));
  const csvCell = (values: string[], path: string) =>
    values.length === 1 && typeOf(index, path) === "NUMBER" ? numberCell(values[0]) : values.join(" | ");
  const csv = () => [
    ["key", ...paths],
    ...hits.map((hit) => [escapeBytes(keyOf(hit)), ...paths.map((path) => csvCell(valuesOf(hit, path), path))]),
  ];
  return (
    <>
      <Panel
        flush
        title="Hits"
        detail={search.data && `${formatCount(hits.length)} of ${plural(count, "matching key")}`}
        actions={<CsvButton name={index.name} rows={csv} />}
      >
        <Toolbar>
          <Segmented
            label="View"
            value={view}
            onChange={setView}
            options={[
              { value: "table", label: "Table" },
              { value: "plot", label: "Plot", disabledReason: geo.length === 0 && "The index has no places." },
            ]}
          />
          <span className="grow" />
          <Select aria-label="Order" options={orders} value={order.value} onChange={setOrder} />
          <Select aria-label="Limit" options={LIMITS} value={limit} onChange={setLimit} />
        </Toolbar>
        <IndexResult query={search}>
          {() =>
            view === "plot" && places.length > 0 ? (
              <PlacePlot places={places} />
            ) : (
              <Table
                label="Hits"
                rows={hits}
                maxRows={12}
                rowKey={(hit) => escapeBytes(keyOf(hit))}
                onSelect={(hit) => goTo("keys", { key: keyOf(hit) })}
                empty={<Empty title="No key matches">Use fewer words or conditions.</Empty>}
                columns={[
                  { title: "Key", grow: 2, cell: (hit) => <KeyText bytes={keyOf(hit)} shared={shared} /> },
                  !!order.request?.nearest && {
                    title: "Distance",
                    numeric: true,
                    cell: (hit) => `${formatCount(Math.round(hit.meters))} m`,
                  },
                  ...paths.map((path) => column(index, path, hits)),
                ]}
              />
            )
          }
        </IndexResult>
      </Panel>
      <Command words={selection.command("search", [`--limit=${limit}`, ...(order.value ? [order.value] : [])])} />
    </>
  );
}
