import { Timer, Trash2 } from "lucide-static";
import { useState } from "react";
import { call, useCall, type v1 } from "../../api";
import { formatAge, formatCount, formatId, plural, toBase64 } from "../../formats";
import { ActionDialog, Button, Empty, Facts, href, KeyText, Loaded, Notice, SidePanel, Table } from "../../ui";
import { lockName, lockPrefix, POLL_MILLIS } from "./model";
import { Remaining } from "./Remaining";

const MAX_KEYS = 1000;

export function LeaseDetails({ id, onClose }: { id: bigint; onClose(): void }) {
  const query = useCall(
    "Inspection/ListLeases",
    { from_id: id, limit: 1, key_limit: MAX_KEYS },
    { everyMillis: POLL_MILLIS },
  );
  const lease = query.data?.leases.find((each) => each.id === id);
  const [revoking, setRevoking] = useState(false);
  return (
    <SidePanel
      title={
        <>
          Lease <span className="mono">{formatId(id)}</span>
        </>
      }
      onClose={onClose}
      actions={
        lease && (
          <Button variant="danger" icon={Trash2} onClick={() => setRevoking(true)}>
            Revoke
          </Button>
        )
      }
    >
      <Loaded query={query}>
        {() =>
          lease ? (
            <div className="stack">
              <Facts
                items={[
                  ["Remaining", <Remaining key="remaining" lease={lease} readAt={query.updatedAt} />],
                  ["Granted", formatAge(lease.granted_seconds * 1000n)],
                  ["Keys", formatCount(lease.key_count)],
                  lease.lock_keys.length > 0 && ["Locks", lease.lock_keys.map(lockLink)],
                ]}
              />
              <LeaseKeys lease={lease} linked />
            </div>
          ) : (
            <Empty icon={Timer} title="This lease does not exist">
              It has expired, was revoked, or was never granted.
            </Empty>
          )
        }
      </Loaded>
      {revoking && lease && (
        <ActionDialog
          danger
          title={`Revoke the lease ${formatId(id)}`}
          action="Revoke lease"
          command={["lease", "revoke", formatId(id)]}
          run={() => call("Lease/LeaseRevoke", { ID: id }).then(onClose)}
          done={`Revoked the lease ${formatId(id)}.`}
          onClose={() => setRevoking(false)}
        >
          <p>
            {lease.key_count === 0n ? (
              "The lease has no keys."
            ) : (
              <>
                This deletes <strong>{plural(lease.key_count, "key")}</strong>.
              </>
            )}{" "}
            Its client cannot renew it any more.
          </p>
          <LeaseKeys lease={lease} />
          {lease.lock_keys.length > 0 && (
            <Notice tone="warning" title="The client loses its locks.">
              The next candidate gets each lock at once, while this client may still be working.
            </Notice>
          )}
        </ActionDialog>
      )}
    </SidePanel>
  );
}

function lockLink(key: Uint8Array) {
  const prefix = lockPrefix(key);
  return (
    <div key={toBase64(key)}>
      <a href={href("leases", { tab: "locks", lock: prefix })}>
        <KeyText bytes={lockName(prefix)} />
      </a>
    </div>
  );
}

function LeaseKeys({ lease, linked }: { lease: v1.LeaseDescription; linked?: boolean }) {
  if (lease.keys.length === 0) return null;
  const hidden = lease.key_count - BigInt(lease.keys.length);
  const cell = (key: Uint8Array) =>
    linked ? (
      <a href={href("keys", { key })}>
        <KeyText bytes={key} />
      </a>
    ) : (
      <KeyText bytes={key} />
    );
  return (
    <>
      <div className="lease-list">
        <Table
          label={linked ? "Keys of the lease" : "Keys to delete"}
          rows={lease.keys}
          rowKey={toBase64}
          maxRows={linked ? 14 : 7}
          columns={[{ title: "Key", cell }]}
        />
      </div>
      {hidden > 0n && <p className="muted">And {plural(hidden, "more key")}.</p>}
    </>
  );
}
