import { KeyRound, SearchX } from "lucide-static";
import { useEffect, useState } from "react";
import type { KeyRights } from "../../api";
import { escapeBytes, parseEscaped, plural, prefixRange, rangesCover, rangesWithin } from "../../formats";
import {
  Empty,
  FilterInput,
  Loaded,
  NoReadPermission,
  Panel,
  PartialReadNote,
  Segmented,
  Select,
  Skeleton,
  Toolbar,
  useParam,
} from "../../ui";
import { type Selection, TreeView } from "./TreeView";
import { useKeyTree } from "./useKeyTree";

const TYPING_PAUSE_MILLIS = 200;
const VIEWS = [
  { value: "tree", label: "Tree" },
  { value: "list", label: "List" },
];
const SEPARATORS = ["/", ":", ".", "-", "_"].map((value) => ({ value, label: `Folders at ${value}` }));

interface KeyBrowserProps {
  rights: KeyRights;
  revision: bigint;
  selection?: Selection;
  onSelect(selection: Selection): void;
}

/** The left side of the page: the field for a prefix, and the tree or list. */
export function KeyBrowser({ rights, revision, selection, onSelect }: KeyBrowserProps) {
  const [prefix, setPrefix] = useParam("prefix", "", { replace: true });
  const [view, setView] = useParam("view", "tree");
  const [separator, setSeparator] = useParam("separator", "/");
  const [typed, setTyped] = useState<string>();
  useEffect(() => {
    if (typed === undefined) return;
    if (typed === prefix) return setTyped(undefined);
    const timer = setTimeout(() => setPrefix(typed), TYPING_PAUSE_MILLIS);
    return () => clearTimeout(timer);
  }, [typed, prefix, setPrefix]);

  const start = parseEscaped(prefix);
  const ranges = rangesWithin(rights.readable, prefixRange(start));
  const flat = view === "list";
  const loader = useKeyTree({ ranges, revision, separator: flat ? undefined : parseEscaped(separator)[0] });
  const roots = ranges.length > 0 && !loader.query.error ? loader.query.data?.roots : undefined;
  const permitted = rangesCover(rights.readable, prefixRange(start)) ? "" : "permitted ";
  const empty =
    ranges.length === 0 ? (
      <NoReadPermission rights={rights} page="keys" />
    ) : prefix ? (
      <Empty icon={SearchX} title={`No ${permitted}key has this prefix`}>
        <span className="mono">{escapeBytes(start)}</span>
      </Empty>
    ) : (
      <Empty icon={KeyRound} title={`No ${permitted}keys`} />
    );
  return (
    <Panel fill flush className="key-browser">
      <Toolbar>
        <FilterInput
          label="Prefix"
          className="grow"
          mono
          value={typed ?? prefix}
          onChange={setTyped}
          onKeyDown={(event) => {
            if (event.key !== "ArrowDown" && event.key !== "Enter") return;
            event.preventDefault();
            document.querySelector<HTMLElement>(".tree")?.focus();
          }}
        />
        <Segmented label="View" options={VIEWS} value={view} onChange={setView} />
      </Toolbar>
      {ranges.length > 0 && <PartialReadNote rights={rights} prefix={start} />}
      <Loaded
        query={loader.query}
        skeleton={
          <div className="grow">
            <Skeleton rows={10} />
          </div>
        }
      >
        {(tree) =>
          tree.size === 0 ? (
            empty
          ) : (
            <TreeView tree={tree} loader={loader} flat={flat} selection={selection} onSelect={onSelect} />
          )
        }
      </Loaded>
      <footer className="key-browser-footer">
        <span className="grow truncate number" role="status">
          {roots &&
            plural(
              roots.reduce((sum, root) => sum + root.keyCount, 0),
              "key",
            )}
          {roots?.some((root) => root.flat) && ", too many folders to show"}
        </span>
        {!flat && <Select aria-label="Separator" options={SEPARATORS} value={separator} onChange={setSeparator} />}
      </footer>
    </Panel>
  );
}
