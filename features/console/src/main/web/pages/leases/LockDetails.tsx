import { LockOpen } from "lucide-static";
import { type etcd, useCall } from "../../api";
import { formatCount, formatId, plural, toBase64 } from "../../formats";
import { Empty, Facts, href, KeyText, Loaded, SidePanel, Table } from "../../ui";
import { VALUE_BYTES } from "./LockTable";
import { lockName, POLL_MILLIS, queueRequest } from "./model";

const MAX_CANDIDATES = 200n;

export function LockDetails({ prefix, onClose }: { prefix: Uint8Array; onClose(): void }) {
  const query = useCall("KV/Range", queueRequest(prefix, MAX_CANDIDATES), { everyMillis: POLL_MILLIS });
  const leaseLink = ({ lease }: etcd.KeyValue) =>
    lease ? (
      <a className="mono" href={href("leases", { tab: "locks", lock: prefix, lease: formatId(lease) })}>
        {formatId(lease)}
      </a>
    ) : (
      "None"
    );
  return (
    <SidePanel title={<KeyText bytes={lockName(prefix)} />} onClose={onClose}>
      <Loaded query={query}>
        {({ kvs: [holder, ...queue], count, more }) =>
          holder ? (
            <div className="stack">
              <h3>{holder.value.length ? "Leader" : "Holder"}</h3>
              <Facts
                items={[
                  ["Lease", leaseLink(holder)],
                  [
                    "Key",
                    <a key="key" href={href("keys", { key: holder.key })}>
                      <KeyText bytes={holder.key} />
                    </a>,
                  ],
                  holder.value.length > 0 && [
                    "Value",
                    <KeyText key="value" bytes={holder.value.subarray(0, VALUE_BYTES)} wrap />,
                  ],
                  ["Asked at", `revision ${formatCount(holder.create_revision)}`],
                ]}
              />
              <h3>Queue</h3>
              {queue.length === 0 ? (
                <p className="muted">No other client waits.</p>
              ) : (
                <div className="lease-list">
                  <Table
                    label="Queue"
                    rows={queue.map((pair, index) => ({ pair, place: index + 1 }))}
                    rowKey={({ pair }) => toBase64(pair.key)}
                    maxRows={12}
                    columns={[
                      { title: "Place", width: 56, numeric: true, cell: ({ place }) => formatCount(place) },
                      { title: "Lease", width: 140, cell: ({ pair }) => leaseLink(pair) },
                      holder.value.length > 0
                        ? {
                            title: "Value",
                            cell: ({ pair }) => <KeyText bytes={pair.value.subarray(0, VALUE_BYTES)} />,
                          }
                        : { title: "Revision", numeric: true, cell: ({ pair }) => formatCount(pair.create_revision) },
                    ]}
                  />
                </div>
              )}
              {more && <p className="muted">And {plural(count - MAX_CANDIDATES, "more candidate")}.</p>}
              <p className="muted">To free the lock of a client that hangs, open its lease and revoke it.</p>
            </div>
          ) : (
            <Empty icon={LockOpen} title="This lock is free">
              No client holds it or waits for it.
            </Empty>
          )
        }
      </Loaded>
    </SidePanel>
  );
}
