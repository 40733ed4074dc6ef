import { X } from "lucide-static";
import { type ReactNode, useId, useLayoutEffect, useRef } from "react";
import { escapeText } from "../formats";
import { Button } from "./controls";
import { ErrorBoundary } from "./states";
import "./dialogs.css";

/** The ref of a `dialog` that is open as long as it is rendered. Its first field gets the focus. */
export function useModal() {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    element
      ?.querySelector<HTMLElement>(":is(input, select, textarea):enabled, [type=submit]:not(.button-danger)")
      ?.focus();
    return () => element?.close();
  }, []);
  return dialog;
}

export interface DialogProps {
  title: string;
  wide?: boolean;
  /** The buttons. One with `type="submit"` calls `onSubmit`, as Enter does. */
  footer?: ReactNode;
  /** A request is running, so the user cannot close the dialog. */
  busy?: boolean;
  onSubmit?(): void;
  /** Called for Escape and the cross. */
  onClose(): void;
  children?: ReactNode;
}

/** A modal dialog. It is open as long as it is rendered. */
export function Dialog({ title, wide, footer, busy, onSubmit, onClose, children }: DialogProps) {
  const dialog = useModal();
  const id = useId();
  return (
    <dialog
      ref={dialog}
      className={wide ? "dialog dialog-wide" : "dialog"}
      aria-labelledby={id}
      onCancel={(event) => {
        // The file chooser has this event, too.
        if (event.target !== dialog.current) return;
        event.preventDefault();
        if (!busy) onClose();
      }}
      // A browser closes the dialog at the second Escape, also if that is prevented.
      onClose={(event) => event.target === dialog.current && dialog.current.showModal()}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault();
          event.stopPropagation();
          onSubmit?.();
        }}
      >
        <div className="dialog-header">
          <h2 id={id} className="grow wrap">
            {escapeText(title)}
          </h2>
          {!busy && <Button variant="ghost" icon={X} label="Close the dialog" onClick={onClose} />}
        </div>
        <div className="dialog-body">
          <ErrorBoundary>{children}</ErrorBoundary>
        </div>
        {footer && <div className="dialog-footer">{footer}</div>}
      </form>
    </dialog>
  );
}
