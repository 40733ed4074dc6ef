import { Activity, History, KeyRound, PencilLine, Trash2 } from "lucide-static";
import { useState } from "react";
import { type etcd, type KeyRights, useCall } from "../../api";
import { escapeBytes, formatCount, formatId, formatSize, NO_BYTES } from "../../formats";
import { Button, CopyButton, Empty, goTo, href, Icon, KeyText, Loaded, Panel, Tabs, useParam } from "../../ui";
import { DeleteDialog, RenameDialog } from "./changeDialogs";
import { HistoryTab } from "./HistoryTab";
import { useValueDraft } from "./useValueDraft";
import { ValueTab } from "./ValueTab";

const POLL_MILLIS = 2000;
const TABS = [
  { value: "value", label: "Value" },
  { value: "history", label: "History" },
];

/** One key: its facts, its value and its history. */
export function KeyPanel({
  keyBytes: key,
  revision,
  rights,
}: {
  keyBytes: Uint8Array;
  revision: bigint;
  rights: KeyRights;
}) {
  // The poll reads no value. Only a new revision loads it again.
  const head = useCall("KV/Range", { key, keys_only: true }, { everyMillis: POLL_MILLIS });
  const changedAt = head.data?.kvs[0]?.mod_revision ?? 0n;
  const latest = useCall(
    "KV/Range",
    { key, min_mod_revision: changedAt },
    { enabled: !!head.data, keepPrevious: true },
  );
  const old = useCall("KV/Range", { key, revision }, { enabled: revision > 0n });
  const shown = revision > 0n ? old : latest;
  const current = latest.data?.kvs[0];
  const [tab, setTab] = useParam("tab", "value");
  const [dialog, setDialog] = useState<"rename" | "delete">();
  const [draft] = useValueDraft(key);

  const forbidden = rights.writeRefusal({ key, range_end: NO_BYTES });
  const refusal =
    (revision > 0n && "An old revision cannot be changed.") || forbidden || (!current && "The key does not exist.");
  const title = (
    <>
      <Icon of={KeyRound} />
      <KeyText bytes={key} />
    </>
  );
  const actions = (
    <>
      <Button small icon={Activity} onClick={() => goTo("watch", { key })}>
        Watch
      </Button>
      <Button
        small
        icon={PencilLine}
        disabledReason={refusal || (!!draft && "Save or discard your draft first.")}
        onClick={() => setDialog("rename")}
      >
        Rename
      </Button>
      <Button small icon={Trash2} disabledReason={refusal} onClick={() => setDialog("delete")}>
        Delete
      </Button>
    </>
  );
  const missing = (
    <Empty
      icon={KeyRound}
      title={revision > 0n ? `This key did not exist at revision ${revision}` : "This key does not exist"}
      action={
        <Button icon={History} onClick={() => setTab("history")}>
          Show its history
        </Button>
      }
    >
      If it was deleted, an old version may still be there.
    </Empty>
  );
  return (
    <Panel
      fill
      title={title}
      className="key-panel"
      actions={
        <>
          <CopyButton text={escapeBytes(key)} label="Copy the key" />
          <span className="key-panel-gap" />
          {actions}
        </>
      }
    >
      <Loaded
        query={{
          ...shown,
          error: head.error ?? shown.error,
          updatedAt: head.updatedAt,
          reload: () => [head, shown].map((query) => query.reload()),
        }}
      >
        {({ kvs: [pair] }) => (
          <>
            {pair && <KeyFacts pair={pair} />}
            <Tabs label="Key" options={TABS} value={tab === "history" ? tab : "value"} onChange={setTab}>
              {tab === "history" ? (
                <HistoryTab keyBytes={key} current={current} forbidden={forbidden} />
              ) : pair || (draft && revision === 0n) ? (
                <ValueTab keyBytes={key} pair={pair} current={current} isOld={revision > 0n} forbidden={forbidden} />
              ) : (
                missing
              )}
            </Tabs>
          </>
        )}
      </Loaded>
      {dialog === "rename" && current && (
        <RenameDialog pair={current} rights={rights} onClose={() => setDialog(undefined)} />
      )}
      {dialog === "delete" && current && <DeleteDialog pair={current} onClose={() => setDialog(undefined)} />}
    </Panel>
  );
}

function KeyFacts({ pair }: { pair: etcd.KeyValue }) {
  const lease = useCall(
    "Lease/LeaseTimeToLive",
    { ID: pair.lease },
    { enabled: pair.lease !== 0n, everyMillis: POLL_MILLIS },
  );
  const facts = {
    Size: formatSize(pair.value.length),
    Version: formatCount(pair.version),
    Changed: `revision ${pair.mod_revision}`,
    Created: `revision ${pair.create_revision}`,
    Lease:
      pair.lease === 0n ? (
        "none"
      ) : (
        <>
          <a className="mono" href={href("leases", { lease: formatId(pair.lease) })}>
            {formatId(pair.lease)}
          </a>
          {lease.data && lease.data.TTL >= 0n && <span className="muted"> · {formatCount(lease.data.TTL)} s left</span>}
        </>
      ),
  };
  return (
    <dl className="key-facts">
      {Object.entries(facts).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
