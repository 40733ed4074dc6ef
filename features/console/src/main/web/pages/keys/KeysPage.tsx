import { FileUp, History, Plus } from "lucide-static";
import { useState } from "react";
import { type KeyRights, useKeyRights } from "../../api";
import { NO_BYTES, toHex } from "../../formats";
import {
  Button,
  Dialog,
  Field,
  Loaded,
  Notice,
  Page,
  TextInput,
  useBytesParam,
  useParam,
  useSetParams,
} from "../../ui";
import { CreateDialog } from "./changeDialogs";
import { FolderPanel } from "./FolderPanel";
import { ImportDialog } from "./ImportDialog";
import { KeyBrowser } from "./KeyBrowser";
import { KeyPanel } from "./KeyPanel";
import type { Selection } from "./TreeView";
import "./keys.css";

const REVISION = /^[1-9]\d{0,17}$/;

export function KeysPage() {
  const rights = useKeyRights();
  const [dialog, setDialog] = useParam("dialog", "", { replace: true });
  const [revisionText, setRevision] = useParam("revision");
  const revision = REVISION.test(revisionText) && !rights.data?.sharded ? BigInt(revisionText) : 0n;
  const [key] = useBytesParam("key");
  const [folder] = useBytesParam("folder");
  const [prefix = NO_BYTES] = useBytesParam("prefix");
  const setParams = useSetParams();
  const selection = key ? { name: key, isFolder: false } : folder && { name: folder, isFolder: true };
  const select = (next: Selection) =>
    setParams({
      key: next.isFolder ? undefined : next.name,
      folder: next.isFolder ? next.name : undefined,
      from: undefined,
      to: undefined,
    });

  const readOnly = revision > 0n && "An old revision cannot be changed.";
  const close = () => setDialog(undefined);
  const actions = (
    <>
      <Button
        icon={History}
        aria-pressed={revision > 0n}
        disabledReason={
          rights.data?.sharded && "The shards of this keyspace have no common revision. Each key has its History."
        }
        onClick={() => setDialog("revision")}
      >
        Old revision
      </Button>
      <Button icon={FileUp} disabledReason={readOnly} onClick={() => setDialog("import")}>
        Import
      </Button>
      <Button icon={Plus} variant="primary" disabledReason={readOnly} onClick={() => setDialog("create")}>
        New key
      </Button>
    </>
  );
  const content = (allowed: KeyRights) => {
    const shown = folder ?? prefix;
    const place = key ? key.subarray(0, key.lastIndexOf(0x2f) + 1) : shown;
    return (
      <>
        <div className="keys-split">
          <KeyBrowser rights={allowed} revision={revision} selection={selection} onSelect={select} />
          {key ? (
            <KeyPanel key={`${toHex(key)} ${revision}`} keyBytes={key} revision={revision} rights={allowed} />
          ) : (
            <FolderPanel key={toHex(shown)} prefix={shown} revision={revision} rights={allowed} onSelect={select} />
          )}
        </div>
        {dialog === "create" && <CreateDialog prefix={place} rights={allowed} onClose={close} />}
        {dialog === "import" && <ImportDialog rights={allowed} onClose={close} />}
        {dialog === "revision" && <RevisionDialog shown={revisionText} onClose={close} />}
      </>
    );
  };
  return (
    <Page title="Keys" fill actions={actions}>
      {revision > 0n && (
        <Notice
          tone="accent"
          title={`Revision ${revision}.`}
          actions={
            <Button small onClick={() => setRevision(undefined)}>
              Show the latest
            </Button>
          }
        >
          You see the keys as they were then.
        </Notice>
      )}
      <Loaded query={rights}>{content}</Loaded>
    </Page>
  );
}

function RevisionDialog({ shown, onClose }: { shown: string; onClose(): void }) {
  const [typed, setTyped] = useState(shown);
  const setParams = useSetParams();
  const revision = typed.replace(/[\s,]/g, "");
  const invalid = !REVISION.test(revision) && "Type a whole number from 1 on.";
  const footer = (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button type="submit" variant="primary" disabledReason={invalid}>
        Show
      </Button>
    </>
  );
  return (
    <Dialog
      title="Show an old revision"
      footer={footer}
      onClose={onClose}
      onSubmit={() => invalid || setParams({ revision, dialog: undefined })}
    >
      <Field
        label="Revision"
        hint="Each change of the keyspace has a revision. A compaction removes the old ones."
        error={typed !== "" && invalid}
      >
        <TextInput mono inputMode="numeric" value={typed} onChange={setTyped} />
      </Field>
    </Dialog>
  );
}
