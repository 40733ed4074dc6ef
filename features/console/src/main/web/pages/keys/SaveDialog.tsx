import { useState } from "react";
import { type ApiError, asApiError, type etcd, refreshAll, useCall } from "../../api";
import { equalBytes, formatSize } from "../../formats";
import { Button, Dialog, describeError, KeyText, Notice, toast, ValueDiff } from "../../ui";
import { save } from "./changes";

interface SaveDialogProps {
  title: string;
  action: string;
  keyBytes: Uint8Array;
  /** The version that the user has seen; undefined: the key did not exist. */
  base?: etcd.KeyValue;
  value: Uint8Array;
  onSaved?(stored: etcd.KeyValue | undefined): void;
  onClose(): void;
}

/** Shows the diff, and saves only over the version that it has shown. */
export function SaveDialog({ title, action, keyBytes, value, onSaved, onClose, ...props }: SaveDialogProps) {
  const [base] = useState(props.base);
  const [conflict, setConflict] = useState<{ current?: etcd.KeyValue }>();
  const [error, setError] = useState<ApiError>();
  const [busy, setBusy] = useState(false);
  const seen = conflict ? conflict.current : base;

  const submit = async () => {
    if (busy) return;
    setBusy(true);
    setError(undefined);
    try {
      const { saved, current } = await save(keyBytes, value, seen);
      // An equal value may be that of an earlier attempt without an answer.
      if (saved || (current && equalBytes(current.value, value))) {
        toast("Saved");
        onSaved?.(current);
        onClose();
      } else {
        setConflict({ current });
      }
      refreshAll();
    } catch (cause) {
      setError(asApiError(cause));
    }
    setBusy(false);
  };
  const footer = (
    <>
      {/* A second press of Enter must not overwrite the other change unread. */}
      {!busy && (
        <Button autoFocus={!!conflict} onClick={onClose}>
          {conflict ? "Keep my draft" : error ? "Close" : "Cancel"}
        </Button>
      )}
      <Button
        type="submit"
        variant={conflict ? "danger" : "primary"}
        disabledReason={busy && "The value is being saved."}
      >
        {conflict ? "Overwrite the other change" : action}
      </Button>
    </>
  );
  return (
    <Dialog title={title} wide busy={busy} footer={footer} onSubmit={submit} onClose={onClose}>
      <p>
        <KeyText bytes={keyBytes} wrap />
      </p>
      {conflict && (
        <>
          <Notice tone="danger" title="Nothing was saved.">
            {conflict.current
              ? `Another client changed this key in revision ${conflict.current.mod_revision}.`
              : "Another client deleted this key."}
          </Notice>
          <h3>The other change</h3>
          <ValueDiff
            label="The other change"
            keyBytes={keyBytes}
            before={base?.value}
            after={conflict.current?.value}
          />
          <h3>Your value in place of it</h3>
        </>
      )}
      <ValueDiff label="Your change" keyBytes={keyBytes} before={seen?.value} after={value} />
      <p className="field-hint">
        {seen
          ? `${formatSize(seen.value.length)} → ${formatSize(value.length)}. The save succeeds only if the key still has revision ${seen.mod_revision}.`
          : "The save succeeds only if the key still does not exist."}
        {!!seen?.lease && " The key keeps its lease."}
      </p>
      {error &&
        (error.transient ? (
          <UnknownOutcome error={error} keyBytes={keyBytes} value={value} seen={seen} />
        ) : (
          <Notice tone="danger">{describeError(error)}</Notice>
        ))}
    </Dialog>
  );
}

/** Reads the key after a save without an answer. */
function UnknownOutcome({
  error,
  keyBytes,
  value,
  seen,
}: {
  error: ApiError;
  keyBytes: Uint8Array;
  value: Uint8Array;
  seen?: etcd.KeyValue;
}) {
  const read = useCall("KV/Range", { key: keyBytes }, { everyMillis: 1000 });
  const current = read.data?.kvs[0];
  if (current && equalBytes(current.value, value))
    return (
      <Notice tone="ok" title="The key has your value.">
        The answer was lost, but the value is stored in revision {String(current.mod_revision)}.
      </Notice>
    );
  let finding = "The key cannot be read yet.";
  if (read.data)
    finding =
      current?.mod_revision === seen?.mod_revision
        ? "The key is unchanged so far. It is safe to save again."
        : "The key has another value now. Save again to see it.";
  return (
    <Notice tone="warning" title="The outcome is unknown.">
      {describeError(error)} {finding}
    </Notice>
  );
}
