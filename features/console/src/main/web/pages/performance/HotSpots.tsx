import { Flame } from "lucide-static";
import type { v1 } from "proto-schema";
import type { ReactNode } from "react";
import type { Query } from "../../api";
import { escapeBytes, formatCompact, formatSize } from "../../formats";
import { Badge, Empty, KeyText, Loaded, Panel, Segmented, Skeleton, Table } from "../../ui";
import { keyHref, ORDERS, type Order } from "./spots";

const ROWS = 8;

/** A sketch has counted for at least this time before it may say that nothing happens. */
const FIRST_MILLIS = 1000;

export interface SpotProps {
  query: Query<v1.HotKeysResponse>;
  order: Order;
}

/** The prefix of keys without a slash is empty. */
export function PrefixText({ prefix }: { prefix: Uint8Array }) {
  return prefix.length > 0 ? <KeyText bytes={prefix} /> : <span className="muted">Keys without a /</span>;
}

export function HotKeys({ onOrder, ...props }: SpotProps & { onOrder(order: string): void }) {
  return (
    <Panel
      title="Hottest keys"
      className="performance-hot"
      detail="Estimates, last 6 s"
      actions={<Segmented label="Order of hot spots" options={ORDERS} value={props.order.value} onChange={onOrder} />}
      flush
    >
      <SpotTable
        {...props}
        label="Hottest keys"
        title="Key"
        rows={({ keys }) => keys}
        address={({ key, range }) => keyHref(key, range)}
        name={({ key, range }) => (
          <>
            <KeyText bytes={key} />
            {range && <Badge>range</Badge>}
          </>
        )}
      />
    </Panel>
  );
}

export function HotPrefixes(props: SpotProps) {
  return (
    <Panel title="Hottest prefixes" className="performance-hot" detail="Estimates, last 6 s" flush>
      <SpotTable
        {...props}
        label="Hottest prefixes"
        title="Prefix"
        rows={({ prefixes }) => prefixes}
        address={({ key }) => keyHref(key, true)}
        name={({ key }) => <PrefixText prefix={key} />}
      />
    </Panel>
  );
}

interface SpotTableProps extends SpotProps {
  label: string;
  title: string;
  rows(answer: v1.HotKeysResponse): v1.HotSpot[];
  name(spot: v1.HotSpot): ReactNode;
  address(spot: v1.HotSpot): string;
}

function SpotTable({ query, order, label, title, rows, name, address }: SpotTableProps) {
  const rate = (perSecond: number) => (perSecond > 0 ? formatCompact(Math.round(perSecond * 10) / 10) : "–");
  return (
    <div className="performance-spots">
      <Loaded query={query} skeleton={<Skeleton rows={ROWS} />}>
        {(answer) => {
          const spots = rows(answer);
          if (spots.length === 0 && answer.duration_millis < FIRST_MILLIS) return <Skeleton rows={ROWS} />;
          const hottest = Math.max(...spots.map(order.heat), Number.MIN_VALUE);
          return (
            <Table
              label={label}
              rows={spots}
              rowKey={({ key, range }) => `${range} ${escapeBytes(key)}`}
              maxRows={ROWS}
              onSelect={(spot) => location.assign(address(spot))}
              empty={
                <Empty icon={Flame} title="No calls for keys">
                  The members count while this page is open.
                </Empty>
              }
              columns={[
                {
                  title,
                  cell: (spot) => (
                    <span className="performance-spot">
                      <span className="performance-share" style={{ width: `${(order.heat(spot) / hottest) * 100}%` }} />
                      {name(spot)}
                    </span>
                  ),
                },
                { title: "Reads/s", width: 68, numeric: true, cell: (spot) => rate(spot.reads_per_second) },
                { title: "Writes/s", width: 72, numeric: true, cell: (spot) => rate(spot.writes_per_second) },
                {
                  title: "Bytes/s",
                  width: 80,
                  numeric: true,
                  cell: (spot) => formatSize(Math.round(spot.bytes_per_second)),
                },
              ]}
            />
          );
        }}
      </Loaded>
    </div>
  );
}
