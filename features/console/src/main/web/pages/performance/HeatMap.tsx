import { Grid3x3, Table2 } from "lucide-static";
import { useEffect, useMemo, useState } from "react";
import { formatTime } from "../../formats";
import { Button, Empty, href, Loaded, Panel, Segmented, Table, useKeyspace, useParam } from "../../ui";
import { PrefixText, type SpotProps } from "./HotSpots";
import { type HeatColumn, type HeatRow, heatRows, MAX_COLUMNS, withColumn } from "./heat";
import { keyHref, type Order } from "./spots";

const known = (row: HeatRow) => row.values.filter((value) => value !== null);
const highest = (row: HeatRow) => Math.max(...known(row));
const latest = (row: HeatRow) => known(row).at(-1) ?? 0;

/** The load of prefixes or shards while the page is open. */
export function HeatMap({ query, order }: SpotProps) {
  const { data, updatedAt } = query;
  const [columns, setColumns] = useState<HeatColumn[]>([]);
  useEffect(() => {
    if (data?.duration_millis && updatedAt) setColumns((old) => withColumn(old, updatedAt, data));
  }, [data, updatedAt]);
  const [chosen, choose] = useParam("heat", "prefixes");
  const [view, setView] = useParam("heat-view");
  const sharded = columns.some(({ answer }) => answer?.shards.length);
  const list = chosen === "shards" && sharded ? "shards" : "prefixes";
  const rows = useMemo(() => heatRows(columns, list, order.heat), [columns, list, order]);
  const asTable = view === "table";
  const options = [
    { value: "prefixes", label: "Prefixes" },
    { value: "shards", label: "Shards", disabledReason: sharded ? undefined : "It needs calls to a sharded keyspace" },
  ];
  return (
    <Panel
      title="Heat map"
      detail={`${order.label} a second, since this page was opened`}
      flush={asTable || rows.length === 0}
      actions={
        <>
          <Segmented label="Rows of the heat map" options={options} value={list} onChange={choose} />
          <Button
            variant="ghost"
            small
            icon={asTable ? Grid3x3 : Table2}
            label={`Show the heat map as a ${asTable ? "map" : "table"}`}
            onClick={() => setView(asTable ? undefined : "table")}
          />
        </>
      }
    >
      <Loaded query={query}>
        {() => {
          if (rows.length === 0)
            return (
              <Empty icon={Grid3x3} title="Nothing to map yet">
                A column appears every two seconds while clients use this keyspace.
              </Empty>
            );
          return asTable ? (
            <HeatTable rows={rows} order={order} />
          ) : (
            <HeatGrid rows={rows} columns={columns} order={order} />
          );
        }}
      </Loaded>
    </Panel>
  );
}

function useRowAddress(): (row: HeatRow) => string {
  const name = useKeyspace();
  return ({ spot }) => (spot.shard ? href("keyspaces", { name }) : keyHref(spot.key, true));
}

function RowName({ row: { spot } }: { row: HeatRow }) {
  return spot.shard ? <span>Shard {spot.shard.toString()}</span> : <PrefixText prefix={spot.key} />;
}

function HeatGrid({ rows, columns, order }: { rows: HeatRow[]; columns: HeatColumn[]; order: Order }) {
  const address = useRowAddress();
  const hottest = Math.max(...rows.map(highest));
  // A young map has wider cells.
  const slots = Math.min(MAX_COLUMNS, Math.max(20, Math.ceil(columns.length / 10) * 10));
  // The root keeps small rates visible beside large ones.
  const color = (value: number) =>
    `color-mix(in oklab, var(--series-0) ${Math.round(Math.sqrt(value / hottest) * 100)}%, var(--hover))`;
  return (
    <div className="performance-heat">
      {rows.map((row) => (
        <button
          type="button"
          key={row.id}
          className="performance-heat-row"
          onClick={() => location.assign(address(row))}
        >
          <RowName row={row} />
          <span className="performance-cells" style={{ gridTemplateColumns: `repeat(${slots}, 1fr)` }} aria-hidden>
            {row.values.map((value, index) => (
              <span
                key={columns[index].time}
                title={`${formatTime(columns[index].time)}: ${value === null ? "no sample" : order.format(value)}`}
                style={{ background: value === null ? undefined : color(value) }}
              />
            ))}
          </span>
          <span className="number muted">{order.format(latest(row))}</span>
        </button>
      ))}
      <div className="performance-heat-axis faint small number">
        <span>
          {formatTime(columns[0].time)} to {formatTime(columns[columns.length - 1].time)}
        </span>
        <span className="row">
          0
          {[0, 0.06, 0.25, 0.56, 1].map((part) => (
            <span key={part} className="swatch" style={{ background: color(part * hottest) }} />
          ))}
          {order.format(hottest)}
        </span>
      </div>
    </div>
  );
}

function HeatTable({ rows, order }: { rows: HeatRow[]; order: Order }) {
  const address = useRowAddress();
  const mean = (row: HeatRow) => known(row).reduce((sum, value) => sum + value, 0) / known(row).length;
  const figures = { Latest: latest, Mean: mean, Highest: highest };
  return (
    <Table
      label="Heat map"
      rows={rows}
      rowKey={({ id }) => id}
      onSelect={(row) => location.assign(address(row))}
      maxRows={rows.length}
      columns={[
        { title: "Name", cell: (row) => <RowName row={row} /> },
        ...Object.entries(figures).map(([title, sortBy]) => ({
          title,
          sortBy,
          width: 140,
          numeric: true,
          cell: (row: HeatRow) => order.format(sortBy(row)),
        })),
      ]}
    />
  );
}
