import { ArrowUp, HardDrive, KeyRound, RefreshCw } from "lucide-static";
import { useState } from "react";
import { useQuery } from "../../api";
import {
  escapeBytes,
  formatCount,
  formatPercent,
  formatSize,
  NO_BYTES,
  parseEscaped,
  plural,
  toHex,
  utf8,
} from "../../formats";
import {
  Button,
  Empty,
  goTo,
  KeyText,
  Loaded,
  Meter,
  Notice,
  Page,
  Panel,
  registerPage,
  Stat,
  Stats,
  Table,
  TextInput,
  Toolbar,
  useBytesParam,
} from "../../ui";
import { scanUsage, sizeOf, type Usage } from "./scan";
import "./usage.css";

const SEPARATOR = utf8("/");

function parentOf(prefix: Uint8Array): Uint8Array {
  return prefix.slice(0, prefix.subarray(0, -1).lastIndexOf(0x2f) + 1);
}

function UsagePage() {
  const [prefix = NO_BYTES, setPrefix] = useBytesParam("prefix");
  return (
    <Page fill title="Usage" description="The keys, live data and history of each folder, from one scan.">
      <FolderUsage key={toHex(prefix)} prefix={prefix} onOpen={setPrefix} />
    </Page>
  );
}

function FolderUsage({ prefix, onOpen }: { prefix: Uint8Array; onOpen(prefix: Uint8Array): void }) {
  const [text, setText] = useState(escapeBytes(prefix));
  const [scans, setScans] = useState(0);
  const [scanned, setScanned] = useState(0n);
  const usage = useQuery([prefix, scans], (signal) => scanUsage(prefix, SEPARATOR, signal, setScanned));
  const scan = () => {
    if (text !== escapeBytes(prefix)) return onOpen(parseEscaped(text));
    setScanned(0n);
    setScans(scans + 1);
  };
  return (
    <>
      <Toolbar>
        <Button
          icon={ArrowUp}
          disabledReason={prefix.length === 0 && "These are all keys."}
          onClick={() => onOpen(parentOf(prefix))}
        >
          Up
        </Button>
        <TextInput
          mono
          className="usage-prefix"
          aria-label="Prefix"
          placeholder="All keys"
          value={text}
          onChange={setText}
          onKeyDown={(event) => event.key === "Enter" && scan()}
        />
        <Button icon={RefreshCw} onClick={scan}>
          Scan
        </Button>
        <Button icon={KeyRound} onClick={() => goTo("keys", { prefix })}>
          Show keys
        </Button>
        {!usage.data && !usage.error && (
          <span className="muted" role="status">
            Scanning: {plural(scanned, "key")}
          </span>
        )}
      </Toolbar>
      <Loaded query={usage}>{(data) => <Sizes usage={data} onOpen={onOpen} />}</Loaded>
    </>
  );
}

function Sizes({ usage, onOpen }: { usage: Usage; onOpen(prefix: Uint8Array): void }) {
  const { total, folders, folderCount, revision } = usage;
  const shown = folders.length < folderCount ? `the largest ${folders.length} of ` : "";
  return (
    <>
      <Stats>
        <Stat
          label="Keys"
          value={formatCount(total.keys)}
          detail={revision ? `at revision ${revision}` : "in several shards"}
        />
        <Stat label="Live data" value={formatSize(total.live_bytes)} detail="keys and values, before compression" />
        <Stat
          label="History"
          value={formatSize(total.history_bytes)}
          detail={`${plural(total.history_versions, "version")} that a compaction removes`}
        />
      </Stats>
      {usage.compacted && (
        <Notice tone="warning">A compaction ran during the scan. The history includes some removed data.</Notice>
      )}
      <Panel fill flush title="Folders" detail={shown + plural(folderCount, "folder")}>
        <Table
          label="Folders"
          rows={folders}
          rowKey={(folder) => toHex(folder.name)}
          onSelect={(folder) => onOpen(folder.name)}
          empty={
            <Empty icon={HardDrive} title="There are no folders here">
              A key with slashes, such as <code>/app/config</code>, appears in folders.
            </Empty>
          }
          columns={[
            { title: "Folder", grow: 3, cell: (folder) => <KeyText bytes={folder.name} /> },
            {
              title: "Keys",
              width: 110,
              numeric: true,
              cell: (folder) => formatCount(folder.keys),
              sortBy: (folder) => folder.keys,
            },
            {
              title: "Live data",
              width: 110,
              numeric: true,
              cell: (folder) => formatSize(folder.live_bytes),
              sortBy: (folder) => folder.live_bytes,
            },
            {
              title: "History",
              width: 110,
              numeric: true,
              cell: (folder) => formatSize(folder.history_bytes),
              sortBy: (folder) => folder.history_bytes,
            },
            {
              title: "Share",
              width: 220,
              sortBy: sizeOf,
              cell: (folder) => (
                <span className="row grow">
                  <Meter part={sizeOf(folder) / sizeOf(total)} label="Share of all bytes" />
                  <span className="usage-percent number muted">{formatPercent(sizeOf(folder) / sizeOf(total))}</span>
                </span>
              ),
            },
          ]}
        />
      </Panel>
    </>
  );
}

registerPage({ path: "usage", title: "Usage", group: "Data", order: 45, icon: HardDrive, component: UsagePage });
