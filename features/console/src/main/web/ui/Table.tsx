// biome-ignore-all lint/a11y: virtual rows cannot be table elements; the grid has the roles, the focus and the keys
import { ArrowDown, ArrowUp } from "lucide-static";
import { type CSSProperties, type KeyboardEvent, type ReactNode, useId, useMemo, useRef, useState } from "react";
import { useParam } from "./address";
import { Icon } from "./Icon";
import { HEADER_HEIGHT, ROW_HEIGHT, VirtualList } from "./VirtualList";

export interface Column<Row> {
  /** Unique in the table. */
  title: string;
  cell(row: Row): ReactNode;
  /** In pixels. Columns without it share the rest. */
  width?: number;
  /** The share of the rest. Default: 1. */
  grow?: number;
  /** Right-aligned, with digits of equal width. */
  numeric?: boolean;
  /** Only screen readers get the title, as for a column of buttons. */
  hideTitle?: boolean;
  /** Lets the user sort by this value. */
  sortBy?(row: Row): string | number | bigint;
}

interface TableProps<Row> {
  label: string;
  rows: readonly Row[];
  columns: readonly (Column<Row> | false)[];
  rowKey(row: Row): string;
  /** Runs for a click or Enter on a row. */
  onSelect?(row: Row): void;
  selectedKey?: string;
  /** Shown in place of a table without rows. */
  empty?: ReactNode;
  /** The table scrolls beyond this number of rows. Default: 20, or the whole height of a `fill` panel. */
  maxRows?: number;
  /** Runs when the last rows become visible. */
  onEnd?(): void;
}

const MIN_COLUMN_WIDTH = 96;

/** A table with a fixed header and virtual rows. Its order is in the address, and stands still under the pointer. */
export function Table<Row>({
  label,
  rows,
  columns: given,
  rowKey,
  onSelect,
  selectedKey,
  empty,
  maxRows,
  onEnd,
}: TableProps<Row>) {
  const id = useId();
  const columns = given.filter((column) => column !== false);
  const [sort, setSort] = useParam(`sort-${label.toLowerCase().replace(/\W+/g, "-")}`, "", { replace: true });
  const descending = sort.startsWith("-");
  const sorted = columns.find((column) => column.sortBy && column.title === sort.replace(/^-/, ""));
  // `sort` names the column.
  const ordered = useMemo(() => sortRows(rows, sorted, descending), [rows, sort]);
  const { shown, hold, release } = useHeldOrder(ordered, rowKey);
  const [cursor, setCursor] = useState<number>();
  const active = cursor === undefined ? undefined : Math.min(cursor, shown.length - 1);
  if (rows.length === 0 && empty) return empty;

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.target !== event.currentTarget) return;
    const at = active ?? -1;
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + 15, PageUp: at - 15, Home: 0, End: shown.length }[
      event.key
    ];
    if (next !== undefined) setCursor(Math.max(0, Math.min(shown.length - 1, next)));
    else if (event.key === "Enter" && at >= 0) onSelect?.(shown[at]);
    else return;
    event.preventDefault();
  };
  const cycleSort = (column: Column<Row>) => {
    const [one, two] = column.numeric ? [`-${column.title}`, column.title] : [column.title, `-${column.title}`];
    setSort(sort === one ? two : sort === two ? "" : one);
  };
  const minWidth = columns.reduce((sum, column) => sum + (column.width ?? MIN_COLUMN_WIDTH), 16);
  const tracks = columns.map((column) =>
    column.width ? `${column.width}px` : `minmax(${MIN_COLUMN_WIDTH}px, ${column.grow ?? 1}fr)`,
  );
  const cellClass = (column: Column<Row>) => (column.numeric ? "table-cell table-number" : "table-cell");
  const header = (
    <div role="row" aria-rowindex={1} className="table-row table-header" style={{ minWidth }}>
      {columns.map((column) => (
        <div
          key={column.title}
          role="columnheader"
          className={cellClass(column)}
          aria-sort={column === sorted ? (descending ? "descending" : "ascending") : undefined}
        >
          {column.sortBy ? (
            <button type="button" onClick={() => cycleSort(column)}>
              {column.title}
              {column === sorted && <Icon of={descending ? ArrowDown : ArrowUp} size={12} />}
            </button>
          ) : (
            <span className={column.hideTitle ? "visually-hidden" : "truncate"}>{column.title}</span>
          )}
        </div>
      ))}
    </div>
  );
  const renderRow = (index: number, style: CSSProperties) => {
    const row = shown[index];
    const key = rowKey(row);
    return (
      <div
        key={key}
        id={index === active ? id : undefined}
        role="row"
        aria-rowindex={index + 2}
        aria-selected={onSelect ? key === selectedKey : undefined}
        className={`table-row ${index === active ? "table-cursor" : ""}`}
        style={style}
        onPointerMove={hold}
        onClick={(event) => {
          if (event.currentTarget.contains((event.target as Element).closest("a, button, input, label, dialog")))
            return;
          setCursor(index);
          onSelect?.(row);
        }}
      >
        {columns.map((column) => {
          const content = column.cell(row);
          return (
            <div key={column.title} role="gridcell" className={cellClass(column)}>
              {typeof content === "string" ? (
                <span className="truncate" title={content.length > 16 ? content : undefined}>
                  {content}
                </span>
              ) : (
                content
              )}
            </div>
          );
        })}
      </div>
    );
  };
  const style = {
    "--tracks": tracks.join(" "),
    "--max-height": `${HEADER_HEIGHT + (maxRows ?? 20) * ROW_HEIGHT}px`,
  } as CSSProperties;
  return (
    <VirtualList
      role="grid"
      aria-label={label}
      aria-rowcount={shown.length + 1}
      aria-activedescendant={active === undefined || active < 0 ? undefined : id}
      className={`table ${maxRows ? "" : "table-fill"} ${onSelect ? "table-selectable" : ""}`}
      style={style}
      minWidth={minWidth}
      count={shown.length}
      header={header}
      renderRow={renderRow}
      activeIndex={active}
      onRange={(_, end) => end > 0 && end === shown.length && onEnd?.()}
      onKeyDown={onKeyDown}
      onPointerLeave={release}
    />
  );
}

function sortRows<Row>(rows: readonly Row[], column: Column<Row> | undefined, descending: boolean): readonly Row[] {
  const sortBy = column?.sortBy;
  if (!sortBy) return rows;
  const sign = descending ? -1 : 1;
  return rows
    .map((row) => ({ row, value: sortBy(row) }))
    .sort((a, b) => (a.value < b.value ? -sign : a.value > b.value ? sign : 0))
    .map(({ row }) => row);
}

/** While the pointer is over the rows, they keep their order and get new values. New rows come last. */
function useHeldOrder<Row>(rows: readonly Row[], rowKey: (row: Row) => string) {
  const [held, setHeld] = useState(false);
  const last = useRef(rows);
  // A new function gives the same keys.
  const shown = useMemo(() => {
    if (!held) return rows;
    const fresh = new Map(rows.map((row) => [rowKey(row), row]));
    const kept = last.current.flatMap((old) => {
      const row = fresh.get(rowKey(old));
      return fresh.delete(rowKey(old)) ? [row as Row] : [];
    });
    return [...kept, ...fresh.values()];
  }, [rows, held]);
  last.current = shown;
  return { shown, hold: () => setHeld(true), release: () => setHeld(false) };
}
