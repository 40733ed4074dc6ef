import { CircleCheck, X } from "lucide-static";
import { type ReactNode, useId, useLayoutEffect, useRef, useState } from "react";
import { asApiError, Observable, refreshAll, useObserved } from "../api";
import { escapeText, type Word } from "../formats";
import { Button, Field, TextInput } from "./controls";
import { Command, Notice } from "./display";
import { Icon } from "./Icon";
import { describeError, ErrorBoundary } from "./states";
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

interface DialogProps {
  title: string;
  wide?: boolean;
  /** The buttons. One with `type="submit"` calls `onSubmit`, as Enter does. */
  footer?: ReactNode;
  onSubmit?(): void;
  onClose(): void;
  children?: ReactNode;
}

/** A modal dialog. It is open as long as it is rendered. */
export function Dialog({ title, wide, footer, onSubmit, onClose, children }: DialogProps) {
  const dialog = useModal();
  const id = useId();
  return (
    <dialog
      ref={dialog}
      className={wide ? "dialog dialog-wide" : "dialog"}
      aria-labelledby={id}
      onClose={(event) => event.target === dialog.current && onClose()}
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
          <Button variant="ghost" icon={X} label="Close" onClick={onClose} />
        </div>
        <div className="dialog-body">
          <ErrorBoundary>{children}</ErrorBoundary>
        </div>
        {footer && <div className="dialog-footer">{footer}</div>}
      </form>
    </dialog>
  );
}

interface ActionDialogProps extends Omit<DialogProps, "footer" | "onSubmit"> {
  /** The text of the button, a verb: "Drop keyspace". */
  action: string;
  danger?: boolean;
  /** The arguments of the equal `concord` command. */
  command?: Word[];
  /** The keyspace of the command. Default: the selected one. */
  keyspace?: string;
  /** A name that the user must type first. */
  confirmName?: string;
  /** Why the action cannot run yet, as for an incomplete form. */
  disabledReason?: string | false;
  /** Does the action. An error stays in the dialog. After a success, the dialog closes and all queries load again. */
  run(): Promise<unknown>;
  /** The message after a success. */
  done?: string;
}

/** Asks before a change. `children` state its effect, and may hold a form. */
export function ActionDialog({
  action,
  danger,
  command,
  keyspace,
  confirmName,
  disabledReason,
  run,
  done,
  children,
  ...dialog
}: ActionDialogProps) {
  const [typed, setTyped] = useState("");
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<unknown>();
  const name = confirmName && escapeText(confirmName);
  const blocked =
    (busy && "The action is running.") ||
    disabledReason ||
    (!!name && typed.trim() !== name.trim() && "Type the name first.");
  const submit = async () => {
    if (blocked) return;
    setBusy(true);
    setFailure(undefined);
    try {
      await run();
      if (done) toast(done);
      dialog.onClose();
    } catch (error) {
      setFailure(error);
    }
    setBusy(false);
    refreshAll();
  };
  const footer = (
    <>
      <Button onClick={dialog.onClose}>Cancel</Button>
      <Button type="submit" variant={danger ? "danger" : "primary"} disabledReason={blocked} aria-busy={busy}>
        {action}
      </Button>
    </>
  );
  return (
    <Dialog {...dialog} footer={footer} onSubmit={submit}>
      {children}
      {name && (
        <Field label={`Type ${name} to confirm`}>
          <TextInput mono value={typed} onChange={setTyped} />
        </Field>
      )}
      {command && (
        <div className="field">
          <span className="field-hint">The same in a terminal</span>
          <Command words={command} keyspace={keyspace} />
        </div>
      )}
      {failure !== undefined &&
        (asApiError(failure).transient ? (
          <Notice tone="danger" title="The outcome is unknown.">
            {describeError(failure)} Check the result before you try again.
          </Notice>
        ) : (
          <Notice tone="danger">{describeError(failure)}</Notice>
        ))}
    </Dialog>
  );
}

const TOAST_MILLIS = 6000;
const lastToast = new Observable<{ text: string } | undefined>(undefined);

/** Reports a success for some seconds. Errors belong inside their panel or dialog. */
export function toast(text: string): void {
  const shown = { text };
  lastToast.set(shown);
  setTimeout(() => lastToast.get() === shown && lastToast.set(undefined), TOAST_MILLIS);
}

export function ToastArea() {
  const shown = useObserved(lastToast);
  return (
    <div role="status">
      {shown && (
        <div className="toast">
          <Icon of={CircleCheck} />
          <span className="truncate">{escapeText(shown.text)}</span>
        </div>
      )}
    </div>
  );
}
