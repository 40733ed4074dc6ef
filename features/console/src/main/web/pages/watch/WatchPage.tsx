import { useState } from "react";
import { type KeyRights, useKeyRights } from "../../api";
import { commonPrefix, escapeBytes, NO_BYTES, parseEscaped, prefixRange, rangesWithin, toHex } from "../../formats";
import {
  Button,
  Loaded,
  NoReadPermission,
  Page,
  Panel,
  PartialReadNote,
  Segmented,
  Select,
  TextInput,
  useBytesParam,
  useParam,
  useSetParams,
} from "../../ui";
import { EventPanel } from "./EventPanel";
import "./watch.css";

const REVISION = /^[1-9]\d{0,17}$/;
const KINDS = [
  { value: "prefix", label: "Prefix" },
  { value: "key", label: "Key" },
];

export function WatchPage() {
  const rights = useKeyRights();
  return (
    <Page title="Live watch" description="The changes of a key or prefix, as they happen." fill>
      <Loaded query={rights}>{(allowed) => <Watch rights={allowed} />}</Loaded>
    </Page>
  );
}

function Watch({ rights }: { rights: KeyRights }) {
  const [key] = useBytesParam("key");
  const [prefix = NO_BYTES] = useBytesParam("prefix");
  const [startText] = useParam("start");
  const [part, setPart] = useParam("range", "0");
  const start = REVISION.test(startText) && !rights.sharded ? BigInt(startText) : undefined;
  // A watch has one range, so a user with several chooses one.
  const parts = rangesWithin(rights.readable, key ? { key, range_end: NO_BYTES } : prefixRange(prefix));
  const chosen = parts[Number(part)] ?? parts[0];
  const range = chosen && key ? { key, range_end: NO_BYTES } : chosen;
  const target = `${!!key} ${toHex(key ?? prefix)} ${start}`;
  const options = parts.map((each, at) => ({
    value: String(at),
    label: escapeBytes(commonPrefix(each).length > 0 ? commonPrefix(each) : each.key),
  }));
  return (
    <>
      <div className="toolbar">
        <TargetForm key={target} exact={!!key} name={key ?? prefix} start={start} sharded={rights.sharded} />
        {parts.length > 1 && (
          <Select aria-label="Range of your roles" options={options} value={part} onChange={setPart} />
        )}
      </div>
      {range && !key && <PartialReadNote rights={rights} prefix={prefix} />}
      {range ? (
        <EventPanel key={`${target} ${toHex(range.key)} ${toHex(range.range_end)}`} range={range} start={start} />
      ) : (
        <Panel fill>
          <NoReadPermission rights={rights} page="watch" />
        </Panel>
      )}
    </>
  );
}

function TargetForm({
  exact,
  name,
  start,
  sharded,
}: {
  exact: boolean;
  name: Uint8Array;
  start?: bigint;
  sharded: boolean;
}) {
  const [kind, setKind] = useState(exact ? "key" : "prefix");
  const [typed, setTyped] = useState(escapeBytes(name));
  const [typedStart, setTypedStart] = useState(String(start ?? ""));
  const setParams = useSetParams();
  const revision = typedStart.replace(/[\s,]/g, "");
  const invalid =
    (kind === "key" && typed === "" && "Type a key first.") ||
    (revision !== "" && !REVISION.test(revision) && "A revision is a whole number from 1 on.");
  return (
    <form
      className="toolbar watch-form"
      onSubmit={(event) => {
        event.preventDefault();
        if (!invalid)
          setParams({
            key: undefined,
            prefix: undefined,
            [kind]: parseEscaped(typed),
            start: revision,
            range: undefined,
          });
      }}
    >
      <Segmented label="Watch" options={KINDS} value={kind} onChange={setKind} />
      <TextInput
        mono
        className="watch-target"
        aria-label={kind === "key" ? "Key" : "Prefix"}
        placeholder={kind === "key" ? "Key" : "All keys"}
        value={typed}
        onChange={setTyped}
      />
      <span className="muted">from</span>
      <TextInput
        mono
        className="watch-start"
        inputMode="numeric"
        aria-label="Start at revision"
        aria-invalid={revision !== "" && !REVISION.test(revision)}
        placeholder="now, or a revision"
        disabled={sharded}
        title={sharded ? "The shards of this keyspace have no common revision." : undefined}
        value={typedStart}
        onChange={setTypedStart}
      />
      <Button type="submit" variant="primary" disabledReason={invalid}>
        Watch
      </Button>
    </form>
  );
}
