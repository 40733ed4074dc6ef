import { useEffect, useRef, useState } from "react";
import { asApiError, refreshAll } from "../api";
import { escapeText, type Word } from "../formats";
import { Button, Field, TextInput } from "./controls";
import { Dialog, type DialogProps } from "./dialogs";
import { Command, Notice } from "./display";
import { describeError } from "./states";
import { toast } from "./toast";

interface ActionDialogProps extends Pick<DialogProps, "title" | "wide" | "onClose" | "children"> {
  /** The text of the button, a verb: "Drop keyspace". */
  action: string;
  danger?: boolean;
  /** The arguments of the equal `concord` command. */
  command?: Word[];
  /** The keyspace of the command. Default: the selected one. */
  keyspace?: string;
  /** A name that the user must type first. */
  confirmName?: string;
  /** Why the action cannot run yet, as for an incomplete form. The footer shows it. */
  disabledReason?: string | false;
  /** Whether the form has input that was not typed into this dialog, such as a draft or an uploaded value. */
  hasInput?: boolean;
  /** Offers Stop, which aborts the signal of `run`. That must then throw a `CANCELLED` error that says what was done. */
  stoppable?: boolean;
  /** Does the action. An error stays in the dialog. After a success, the dialog closes and all queries load again. */
  run(stop: AbortSignal): Promise<unknown>;
  /** The message after a success. */
  done?: string;
}

/**
 * Asks before a change. `children` state its effect, and may hold a form.
 * A sent request cannot be withdrawn, so the dialog stays open while the action runs.
 */
export function ActionDialog({
  action,
  danger,
  command,
  keyspace,
  confirmName,
  disabledReason,
  hasInput,
  stoppable,
  run,
  done,
  onClose,
  children,
  ...dialog
}: ActionDialogProps) {
  const [typed, setTyped] = useState("");
  const [running, setRunning] = useState<AbortController>();
  const [failure, setFailure] = useState<unknown>();
  const [edited, setEdited] = useState(false);
  const [leaving, setLeaving] = useState(false);
  const shown = useRef(true);
  useEffect(() => {
    shown.current = true;
    return () => {
      shown.current = false;
    };
  }, []);
  // Leaving the page stops the action, too.
  useEffect(() => () => running?.abort(), [running]);

  const name = confirmName && escapeText(confirmName);
  const blocked =
    (running && (stoppable ? "The action is running." : "The request is sent, and cannot be cancelled.")) ||
    disabledReason ||
    (!!name && typed.trim() !== name.trim() && "Type the name first.");
  const submit = async () => {
    if (blocked || leaving) return;
    const controller = new AbortController();
    setRunning(controller);
    setFailure(undefined);
    try {
      await run(controller.signal);
      if (done) toast(done);
      if (shown.current) onClose();
    } catch (error) {
      if (shown.current) setFailure(error);
      else toast(`${dialog.title}: ${Object.values(describeFailure(error)).join(" ").trim()}`, "warning");
    }
    setRunning(undefined);
    refreshAll();
  };
  const footer = leaving ? (
    <>
      <strong className="dialog-note" role="alert">
        Discard your input?
      </strong>
      <Button key="discard" variant="danger" onClick={onClose}>
        Discard
      </Button>
      <Button key="keep" autoFocus onClick={() => setLeaving(false)}>
        Keep editing
      </Button>
    </>
  ) : (
    <>
      <span className="dialog-note muted small">{blocked}</span>
      {!running && <Button onClick={onClose}>{failure === undefined ? "Cancel" : "Close"}</Button>}
      {running && stoppable && <Button onClick={() => running.abort()}>Stop</Button>}
      <Button type="submit" variant={danger ? "danger" : "primary"} disabledReason={blocked} aria-busy={!!running}>
        {action}
      </Button>
    </>
  );
  const described = failure !== undefined && describeFailure(failure);
  return (
    <Dialog
      {...dialog}
      footer={footer}
      busy={!!running}
      onSubmit={submit}
      onClose={edited || hasInput ? () => setLeaving(!leaving) : onClose}
    >
      <div
        className="dialog-form"
        onInput={({ target }) => {
          if (target instanceof Element && !target.matches("select, [type=checkbox], [type=file]")) setEdited(true);
        }}
      >
        {children}
      </div>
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
      {described && (
        <div ref={reveal}>
          <Notice tone={asApiError(failure).code === "CANCELLED" ? "warning" : "danger"} title={described.title}>
            {described.text}
          </Notice>
        </div>
      )}
    </Dialog>
  );
}

/** A long form would hide the error below its end. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

function describeFailure(failure: unknown): { title?: string; text: string } {
  const { code, transient } = asApiError(failure);
  const text = describeError(failure);
  if (transient) return { title: "The outcome is unknown.", text: `${text} Check the result before you try again.` };
  return { title: code === "CANCELLED" ? "Stopped." : undefined, text };
}
