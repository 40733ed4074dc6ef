import { X } from "lucide-static";
import { type CSSProperties, type ReactNode, useEffect, useId, useRef } from "react";
import { createPortal } from "react-dom";
import { Observable, useObserved } from "../api";
import { Button } from "./controls";
import { ErrorBoundary } from "./states";
import "./layout.css";

/** The frame of a page. With `fill` it has the height of the window, and its `fill` panels scroll by themselves. */
export function Page({
  title,
  description,
  actions,
  fill,
  children,
}: {
  title: string;
  description?: ReactNode;
  actions?: ReactNode;
  fill?: boolean;
  children: ReactNode;
}) {
  return (
    <div className={fill ? "page page-fill" : "page"}>
      <header className="page-header">
        <div className="grow">
          <h1>{title}</h1>
          {description && <p className="muted">{description}</p>}
        </div>
        {actions}
      </header>
      {children}
    </div>
  );
}

interface PanelProps {
  title?: ReactNode;
  /** Faint text behind the title. */
  detail?: ReactNode;
  actions?: ReactNode;
  /** No padding, as for a table. */
  flush?: boolean;
  /** Takes the remaining height of a `fill` page. */
  fill?: boolean;
  className?: string;
  children: ReactNode;
}

/** A card with an error boundary. With a title, it is a region of that name. */
export function Panel({ title, detail, actions, flush, fill, className = "", children }: PanelProps) {
  const id = useId();
  return (
    <section className={`panel ${fill ? "panel-fill" : ""} ${className}`} aria-labelledby={title ? id : undefined}>
      {(title || actions) && (
        <header className="panel-header">
          {title && <h2 id={id}>{title}</h2>}
          <span className="faint small truncate grow">{detail}</span>
          {actions}
        </header>
      )}
      <div className={flush ? "panel-body panel-flush" : "panel-body"}>
        <ErrorBoundary>{children}</ErrorBoundary>
      </div>
    </section>
  );
}

/** A line of filters and buttons: above panels, or first in a `flush` panel. `<span className="grow" />` separates. */
export function Toolbar({ children }: { children: ReactNode }) {
  return <div className="toolbar">{children}</div>;
}

/** As many equal columns as fit, each at least `minWidth` pixels wide. */
export function Columns({ minWidth = 340, children }: { minWidth?: number; children: ReactNode }) {
  return (
    <div className="columns" style={{ "--column": `${minWidth}px` } as CSSProperties}>
      {children}
    </div>
  );
}

/** The element of the shell that takes the side panel. */
export const sidePanelSlot = new Observable<HTMLElement | null>(null);

/** Details beside the page, which keeps its place and stays usable. Escape closes it. */
export function SidePanel({
  title,
  actions,
  wide,
  onClose,
  children,
}: {
  title: ReactNode;
  actions?: ReactNode;
  wide?: boolean;
  onClose(): void;
  children: ReactNode;
}) {
  const slot = useObserved(sidePanelSlot);
  const id = useId();
  const close = useRef(onClose);
  close.current = onClose;
  useEffect(() => {
    const opener = document.activeElement;
    const onKey = (event: KeyboardEvent) => {
      if (event.key === "Escape" && !event.defaultPrevented && !document.querySelector("dialog[open], :popover-open"))
        close.current();
    };
    document.addEventListener("keydown", onKey);
    return () => {
      document.removeEventListener("keydown", onKey);
      if (opener instanceof HTMLElement && document.activeElement === document.body) opener.focus();
    };
  }, []);
  if (!slot) return null;
  return createPortal(
    <aside className={wide ? "side-panel side-panel-wide" : "side-panel"} aria-labelledby={id}>
      <header>
        <h2 id={id} className="row grow">
          {title}
        </h2>
        <Button variant="ghost" icon={X} label="Close the details" onClick={onClose} />
      </header>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div className="side-panel-body" tabIndex={0}>
        <ErrorBoundary>{children}</ErrorBoundary>
      </div>
      {actions && <footer>{actions}</footer>}
    </aside>,
    slot,
  );
}
