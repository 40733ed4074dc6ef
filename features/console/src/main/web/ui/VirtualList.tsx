import {
  type CSSProperties,
  type HTMLAttributes,
  type ReactNode,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
} from "react";
import "./table.css";

export const ROW_HEIGHT = 28;
export const HEADER_HEIGHT = 32;

/** Browsers cut taller elements. A longer list scrolls faster than its scroll bar. */
const MAX_SCROLL_HEIGHT = 8_000_000;
const EXTRA_ROWS = 8;

interface VirtualListProps extends HTMLAttributes<HTMLDivElement> {
  count: number;
  /** Returns the row with a `key`, and with `style`, which places it. */
  renderRow(index: number, style: CSSProperties): ReactNode;
  /** Stays above the rows. It is `HEADER_HEIGHT` high. */
  header?: ReactNode;
  /** The list scrolls to this row whenever the index changes. */
  activeIndex?: number;
  /** Reports the rendered rows, from `first` up to but without `end`, as for loading the next page. */
  onRange?(first: number, end: number): void;
  /** The list scrolls sideways below this width. */
  minWidth?: number;
}

/** Renders only the visible ones of any number of rows. The caller gives the role, the label and the keys. */
export function VirtualList({
  count,
  renderRow,
  header,
  activeIndex,
  onRange,
  minWidth,
  className = "",
  ...rest
}: VirtualListProps) {
  const scroller = useRef<HTMLDivElement>(null);
  const [scrollTop, setScrollTop] = useState(0);
  const [outerHeight, setOuterHeight] = useState(0);
  useLayoutEffect(() => {
    const element = scroller.current as HTMLDivElement;
    const observer = new ResizeObserver(() => setOuterHeight(element.clientHeight));
    observer.observe(element);
    setOuterHeight(element.clientHeight);
    return () => observer.disconnect();
  }, []);

  const viewHeight = Math.max(0, Math.min(outerHeight, window.innerHeight * 4) - (header ? HEADER_HEIGHT : 0));
  const fullHeight = count * ROW_HEIGHT;
  const height = Math.min(fullHeight, MAX_SCROLL_HEIGHT);
  const scale = fullHeight > height ? (fullHeight - viewHeight) / (height - viewHeight) : 1;
  const top = Math.min(scrollTop, Math.max(0, height - viewHeight));
  const offset = top * scale;
  const first = Math.max(0, Math.floor(offset / ROW_HEIGHT) - EXTRA_ROWS);
  const end = Math.min(count, Math.ceil((offset + viewHeight) / ROW_HEIGHT) + EXTRA_ROWS);

  // A new scale would move the rows, as when a large folder opens.
  const shown = useRef({ scale, offset });
  useLayoutEffect(() => {
    const element = scroller.current;
    const rescaled = element && shown.current.scale !== scale;
    shown.current = { scale, offset: rescaled ? shown.current.offset : offset };
    if (!rescaled) return;
    element.scrollTop = Math.round(shown.current.offset / scale);
    setScrollTop(element.scrollTop);
  });

  // Only a new active row scrolls the list. A distant one comes to the middle.
  useLayoutEffect(() => {
    const element = scroller.current;
    if (!element || activeIndex === undefined || activeIndex < 0 || viewHeight === 0) return;
    const rowTop = activeIndex * ROW_HEIGHT;
    const below = rowTop - shown.current.offset;
    if (below < -viewHeight || below > 2 * viewHeight) element.scrollTop = (rowTop - viewHeight / 2) / scale;
    else if (below < 0) element.scrollTop = Math.floor(rowTop / scale);
    else if (below + ROW_HEIGHT > viewHeight) element.scrollTop = Math.ceil((rowTop + ROW_HEIGHT - viewHeight) / scale);
    setScrollTop(element.scrollTop);
  }, [activeIndex, viewHeight === 0]);

  // A new callback is no new range.
  useEffect(() => {
    onRange?.(first, end);
  }, [first, end, count]);

  const rows = [];
  for (let index = first; index < end; index++) {
    rows.push(
      renderRow(index, {
        position: "absolute",
        top: Math.round(top - offset) + index * ROW_HEIGHT,
        left: 0,
        right: 0,
        height: ROW_HEIGHT,
      }),
    );
  }
  return (
    <div
      ref={scroller}
      className={`virtual-list ${className}`}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
      tabIndex={0}
      onScroll={(event) => setScrollTop(event.currentTarget.scrollTop)}
      {...rest}
    >
      {header}
      <div className="virtual-rows" style={{ height, minWidth }}>
        {rows}
      </div>
    </div>
  );
}
