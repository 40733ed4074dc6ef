// Notes for a user who may read only some keys, so that a refusal does not look like missing data.
import { Lock } from "lucide-static";
import type { KeyRights } from "../api";
import { commonPrefix, equalBytes, type KeyRange, keyAfter, prefixRange, rangesCover, toHex } from "../formats";
import { href } from "./address";
import { KeyText } from "./display";
import { Icon } from "./Icon";
import { Empty } from "./states";

const MAX_LISTED_RANGES = 8;

/** Replaces the keys of a range of which the user may read none. It links to the readable ones on `page`. */
export function NoReadPermission({ rights: { readable }, page }: { rights: KeyRights; page: "keys" | "watch" }) {
  return (
    <Empty icon={Lock} title="Your roles do not permit reading these keys">
      {readable.length === 0 ? "They permit no reading in this keyspace." : "You may read:"}
      <ul className="permitted-ranges">
        {readable.slice(0, MAX_LISTED_RANGES).map((range) => (
          <li key={toHex(range.key)}>
            <RangeLink range={range} page={page} />
          </li>
        ))}
        {readable.length > MAX_LISTED_RANGES && (
          <li>
            <a href={href("access")}>and {readable.length - MAX_LISTED_RANGES} more</a>
          </li>
        )}
      </ul>
    </Empty>
  );
}

function RangeLink({ range, page }: { range: KeyRange; page: string }) {
  const { key, range_end } = range;
  const single = equalBytes(range_end, keyAfter(key));
  const whole = single || equalBytes(range_end, prefixRange(key).range_end);
  return (
    <a href={href(page, single ? { key } : { prefix: commonPrefix(range) })}>
      {!whole && "from "}
      <KeyText bytes={key} wrap />
      {!whole && !equalBytes(range_end, Uint8Array.of(0)) && (
        <>
          {" "}
          to <KeyText bytes={range_end} wrap />
        </>
      )}
    </a>
  );
}

/** Says that a list or count lacks the unreadable keys with `prefix`. It is empty if there can be none. */
export function PartialReadNote({ rights, prefix }: { rights?: KeyRights; prefix: Uint8Array }) {
  if (!rights || rangesCover(rights.readable, prefixRange(prefix))) return null;
  return (
    <p className="permitted-note row muted small">
      <Icon of={Lock} size={12} />
      This includes only the keys that your roles permit.
    </p>
  );
}
