import { Download, Undo2, Upload } from "lucide-static";
import { useEffect, useState } from "react";
import type { etcd } from "../../api";
import { equalBytes, NO_BYTES } from "../../formats";
import { Button, download, Notice, type UnfinishedText, ValueView } from "../../ui";
import { FileButton, MAX_VALUE_BYTES } from "./files";
import { SaveDialog } from "./SaveDialog";
import { useValueDraft } from "./useValueDraft";

interface ValueTabProps {
  keyBytes: Uint8Array;
  /** The shown version; undefined if the key was deleted during an edit. */
  pair?: etcd.KeyValue;
  current?: etcd.KeyValue;
  /** Whether `pair` is that of an old revision. */
  isOld: boolean;
  forbidden: string | false;
}

/** The editor of a value, with its draft. */
export function ValueTab({ keyBytes, isOld, forbidden, ...read }: ValueTabProps) {
  // The answer to a save has the new version before the next read has it.
  const [saved, setSaved] = useState<etcd.KeyValue>();
  const current = saved && read.current && saved.mod_revision > read.current.mod_revision ? saved : read.current;
  const pair = isOld ? read.pair : current;
  const [stored, setDraft] = useValueDraft(keyBytes);
  const draft = isOld ? undefined : stored;
  const invalid = draft?.unfinished?.problem;
  const [unread, setUnread] = useState("");
  const [saving, setSaving] = useState(false);
  const [discards, setDiscards] = useState(0);
  const base = draft?.base ?? pair;
  const value = draft?.value ?? pair?.value ?? NO_BYTES;

  // A save without an answer may have stored the draft.
  const arrived =
    !!draft &&
    !invalid &&
    !!current &&
    current.mod_revision !== draft.base.mod_revision &&
    equalBytes(current.value, draft.value);
  useEffect(() => {
    if (arrived && !saving) setDraft(undefined);
  });

  const change = (next: Uint8Array | UnfinishedText) => {
    setUnread("");
    if (!base) return;
    // Text without bytes is a draft, too: a change by another client must not replace it.
    if ("problem" in next) setDraft({ base, value, unfinished: next });
    else
      setDraft(
        equalBytes(next, base.value) && base.mod_revision === current?.mod_revision ? undefined : { base, value: next },
      );
  };
  const discard = () => {
    setDraft(undefined);
    setDiscards(discards + 1);
  };
  const blocked = forbidden || invalid || (!draft && "Edit the value first.");
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey) || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      if (!blocked) setSaving(true);
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, [blocked]);

  const files = (
    <>
      <Button
        variant="ghost"
        small
        icon={Download}
        label="Download the value"
        onClick={() => download(keyBytes, "", [value])}
      />
      {!isOld && (
        <FileButton
          variant="ghost"
          small
          icon={Upload}
          label="Upload a value"
          disabledReason={forbidden}
          maxBytes={MAX_VALUE_BYTES}
          onFile={change}
          onError={setUnread}
        />
      )}
    </>
  );
  return (
    <>
      {draft && !arrived && draft.base.mod_revision !== current?.mod_revision && (
        <Notice tone="warning">
          Another client has {current ? "changed" : "deleted"} this key since you began to edit. Save shows both
          changes.
        </Notice>
      )}
      {unread && <Notice tone="danger">{unread}</Notice>}
      <ValueView
        key={discards}
        keyBytes={keyBytes}
        value={value}
        unfinished={draft?.unfinished}
        onChange={isOld || forbidden ? undefined : change}
        actions={files}
      />
      <div className="toolbar">
        <span className="grow faint small">{forbidden || (draft && "Your draft is not saved yet.")}</span>
        {draft && <Button onClick={discard}>Discard</Button>}
        {isOld ? (
          <Button
            icon={Undo2}
            disabledReason={forbidden || (!!current && equalBytes(current.value, value) && "The key has this value.")}
            onClick={() => setSaving(true)}
          >
            Restore
          </Button>
        ) : (
          <Button variant="primary" disabledReason={blocked} onClick={() => setSaving(true)}>
            Save
          </Button>
        )}
      </div>
      {saving && (
        <SaveDialog
          title={isOld ? "Restore this value" : "Save the value"}
          action={isOld ? "Restore" : "Save"}
          keyBytes={keyBytes}
          base={isOld ? current : base}
          value={value}
          onSaved={(version) => {
            setSaved(version);
            if (!isOld) setDraft(undefined);
          }}
          onClose={() => setSaving(false)}
        />
      )}
    </>
  );
}
