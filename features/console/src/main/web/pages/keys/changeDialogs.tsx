// The dialogs that create, rename and delete one key.
import { Upload } from "lucide-static";
import { useState } from "react";
import { type etcd, type KeyRights, useDraft } from "../../api";
import { equalBytes, escapeBytes, formatSize, NO_BYTES, parseEscaped } from "../../formats";
import {
  ActionDialog,
  Field,
  KeyText,
  Notice,
  TextInput,
  type UnfinishedText,
  useSetParams,
  ValueView,
} from "../../ui";
import { remove, rename, save } from "./changes";
import { FileButton, MAX_VALUE_BYTES } from "./files";

function KeyField({ label, value, onChange }: { label: string; value: string; onChange(value: string): void }) {
  const hint =
    value === value.trim()
      ? "Write other bytes as escapes: \\x00, \\n, \\\\."
      : "The key begins or ends with a blank, which is part of its name.";
  return (
    <Field label={label} hint={hint}>
      <TextInput mono value={value} onChange={onChange} />
    </Field>
  );
}

function keyRefusal(key: Uint8Array, rights: KeyRights): string | false {
  return key.length === 0 ? "Type a key first." : rights.writeRefusal({ key, range_end: NO_BYTES });
}

interface NewKey {
  typed: string;
  value: Uint8Array;
  unfinished?: UnfinishedText;
}

export function CreateDialog({ prefix, rights, onClose }: { prefix: Uint8Array; rights: KeyRights; onClose(): void }) {
  const [draft, setDraft] = useDraft<NewKey>("new key");
  const { typed, value, unfinished } = draft ?? { typed: escapeBytes(prefix), value: NO_BYTES };
  const [unread, setUnread] = useState("");
  const setParams = useSetParams();
  const key = parseEscaped(typed);
  const change = (next: Uint8Array | UnfinishedText) => {
    setUnread("");
    setDraft("problem" in next ? { typed, value, unfinished: next } : { typed, value: next });
  };
  const run = async () => {
    if (!(await save(key, value, undefined)).saved)
      throw new Error("This key exists. Choose another name, or open the key to edit it.");
    setParams({ key, folder: undefined, tab: undefined, dialog: undefined });
    setDraft(undefined);
  };
  const discard = () => {
    setDraft(undefined);
    onClose();
  };
  const upload = (
    <FileButton small icon={Upload} maxBytes={MAX_VALUE_BYTES} onFile={change} onError={setUnread}>
      Upload
    </FileButton>
  );
  return (
    <ActionDialog
      title="New key"
      action="Create"
      wide
      done="Created the key"
      disabledReason={keyRefusal(key, rights) || (!!unfinished && "Correct the value first.")}
      hasInput={!!draft}
      run={run}
      onClose={discard}
    >
      <KeyField label="Key" value={typed} onChange={(next) => setDraft({ typed: next, value, unfinished })} />
      <div className="new-value">
        <ValueView keyBytes={NO_BYTES} value={value} unfinished={unfinished} onChange={change} actions={upload} />
      </div>
      {unread && <Notice tone="danger">{unread}</Notice>}
    </ActionDialog>
  );
}

export function RenameDialog({
  rights,
  onClose,
  ...props
}: {
  pair: etcd.KeyValue;
  rights: KeyRights;
  onClose(): void;
}) {
  const [pair] = useState(props.pair);
  const [typed, setTyped] = useState(escapeBytes(pair.key));
  const setParams = useSetParams();
  const key = parseEscaped(typed);
  const run = async () => {
    await rename(pair, key, rights.sharded && rights.transactions);
    setParams({ key, from: undefined, to: undefined });
  };
  return (
    <ActionDialog
      title="Rename the key"
      action="Rename"
      done="Renamed the key"
      disabledReason={equalBytes(key, pair.key) ? "Type another name first." : keyRefusal(key, rights)}
      run={run}
      onClose={onClose}
    >
      <KeyField label="New name" value={typed} onChange={setTyped} />
      <p className="muted">
        One transaction creates the new key{pair.lease === 0n ? "" : " with the same lease"} and deletes the old one.
        The history stays with the old name.
      </p>
    </ActionDialog>
  );
}

export function DeleteDialog({ onClose, ...props }: { pair: etcd.KeyValue; onClose(): void }) {
  const [pair] = useState(props.pair);
  return (
    <ActionDialog
      title="Delete the key"
      action="Delete"
      danger
      done="Deleted the key"
      command={["del", "--", pair.key]}
      run={() => remove(pair)}
      onClose={onClose}
    >
      <p>
        This deletes <KeyText bytes={pair.key} wrap /> with its value of {formatSize(pair.value.length)}. Until the next
        compaction, its History can restore it.
      </p>
    </ActionDialog>
  );
}
