import { useNow, type v1 } from "../../api";
import { formatAge } from "../../formats";
import { Meter } from "../../ui";
import { POLL_MILLIS } from "./model";
import "./leases.css";

/** The remaining time of a lease. It counts down until the next answer is due, and then stands still. */
export function Remaining({ lease, readAt = 0 }: { lease: v1.LeaseDescription; readAt?: number }) {
  const passed = Math.floor(Math.min(Math.max(0, useNow() - readAt), POLL_MILLIS) / 1000);
  const seconds = Math.max(0, Number(lease.remaining_seconds) - passed);
  return (
    <span className="lease-remaining">
      <Meter part={seconds / Number(lease.granted_seconds)} label="Remaining part" />
      <span className="number">{formatAge(seconds * 1000)}</span>
    </span>
  );
}
