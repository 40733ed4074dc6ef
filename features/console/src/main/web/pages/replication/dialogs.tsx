// The dialogs that change the roles of primary and standby.
import { useState } from "react";
import { call, DEFAULT_KEYSPACE, type v1 } from "../../api";
import { formatDuration } from "../../formats";
import { ActionDialog, Checkbox, Field, TextInput } from "../../ui";

interface PairProps {
  status: v1.PairStatus;
  onClose(): void;
}

/** A failover waits for the fence. */
const patiently = (status: v1.PairStatus) => ({ timeoutMillis: 60_000 + 2 * Number(status.fence_millis) });

export function PairDialog({ action, ...props }: PairProps & { action: string }) {
  const common = { keyspace: DEFAULT_KEYSPACE, command: ["standby", action], onClose: props.onClose };
  switch (action) {
    case "follow":
      return <FollowDialog {...props} />;
    case "failover":
      return <FailoverDialog {...props} />;
    case "switchover":
      return (
        <ActionDialog
          {...common}
          title="Switchover"
          action="Switch over"
          run={() => call("Standby/Switchover", {}, patiently(props.status))}
          done="The clusters have exchanged their roles"
        >
          <p>
            The clusters exchange their roles. Writes pause for some seconds. Nothing is lost, and watches continue.
          </p>
        </ActionDialog>
      );
    case "detach":
      return <DetachDialog {...props} />;
    default:
      return null;
  }
}

function FollowDialog({ status, onClose }: PairProps) {
  const [peer, setPeer] = useState(status.peer);
  const [fence, setFence] = useState("");
  const [discard, setDiscard] = useState(false);
  const [plain, setPlain] = useState(false);
  const [open, setOpen] = useState(false);
  const seconds = /^(\d{0,4}) *s?$/.exec(fence.trim())?.[1];
  const wrongFence = seconds === undefined && "The fence is a number of seconds.";
  return (
    <ActionDialog
      title="Follow another cluster"
      action="Become its standby"
      danger={discard}
      confirmName={discard ? "discard" : undefined}
      keyspace={DEFAULT_KEYSPACE}
      command={[
        "standby",
        "follow",
        peer,
        ...(seconds ? [`--fence-after=${seconds}s`] : []),
        ...(discard ? ["--discard"] : []),
        ...(plain ? ["--plain"] : []),
        ...(open ? ["--allow-open"] : []),
      ]}
      disabledReason={(!peer.trim() && "Name the primary.") || wrongFence}
      run={() =>
        call(
          "Standby/Follow",
          { peer, fence_millis: BigInt(seconds || 0) * 1000n, discard, plain, allow_open: open },
          patiently(status),
        )
      }
      done="The copy has begun"
      onClose={onClose}
    >
      <p>This cluster rejects writes from then on, and takes over the data and the users of the primary.</p>
      <Field label="Primary" hint="Its name in --peer-cluster">
        <TextInput value={peer} onChange={setPeer} />
      </Field>
      <Field
        label="Fence in seconds"
        hint="Without its standby, it stops after this time. Empty: never."
        error={wrongFence}
      >
        <TextInput value={fence} onChange={setFence} />
      </Field>
      <Checkbox label="Delete all data of this cluster" checked={discard} onChange={setDiscard} />
      <Checkbox label="Store encrypted data without encryption" checked={plain} onChange={setPlain} />
      <Checkbox label="Let the copy end authentication" checked={open} onChange={setOpen} />
    </ActionDialog>
  );
}

function FailoverDialog({ status, onClose }: PairProps) {
  const [stopped, setStopped] = useState(false);
  return (
    <ActionDialog
      title="Failover"
      action="Fail over"
      danger
      confirmName={status.peer}
      keyspace={DEFAULT_KEYSPACE}
      command={["standby", "failover", ...(stopped ? ["--primary-is-stopped"] : [])]}
      disabledReason={!stopped && status.fence_millis === 0n && "The primary has no fence: stop it first."}
      run={() => call("Standby/Failover", { primary_is_stopped: stopped }, patiently(status))}
      done="This cluster is the primary"
      onClose={onClose}
    >
      <p>
        This cluster becomes the primary, and all watches start again. The changes that it lacks are lost
        {status.lag_millis !== undefined && `: at most those of the last ${formatDuration(status.lag_millis)}`}.
      </p>
      <Checkbox label="I have stopped all members of the primary" checked={stopped} onChange={setStopped} />
    </ActionDialog>
  );
}

function DetachDialog({ status, onClose }: PairProps) {
  const [stopped, setStopped] = useState(false);
  const [both, setBoth] = useState(false);
  return (
    <ActionDialog
      title="Detach"
      action="End replication"
      danger
      confirmName={status.peer || "detach"}
      keyspace={DEFAULT_KEYSPACE}
      command={[
        "standby",
        "detach",
        ...(stopped ? ["--standby-is-stopped"] : []),
        ...(both ? ["--both-writable"] : []),
      ]}
      run={() => call("Standby/Detach", { standby_is_stopped: stopped, both_writable: both }, patiently(status))}
      done="Replication has ended"
      onClose={onClose}
    >
      <p>Replication and fencing stop. This cluster then accepts writes, whatever the other one does.</p>
      {status.role === "PRIMARY" && status.fence_millis > 0n && (
        <Checkbox label="I have stopped all members of the standby" checked={stopped} onChange={setStopped} />
      )}
      {status.role !== "PRIMARY" && (
        <Checkbox label="Let both clusters accept writes" checked={both} onChange={setBoth} />
      )}
    </ActionDialog>
  );
}
