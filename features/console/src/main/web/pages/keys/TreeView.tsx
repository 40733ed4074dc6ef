// biome-ignore-all lint/a11y: the tree has the focus and the keys for its virtual rows
import { ChevronDown, ChevronRight, Folder, FolderOpen, KeyRound, Timer } from "lucide-static";
import { type CSSProperties, type KeyboardEvent, useEffect, useId, useState } from "react";
import { equalBytes, formatCount, formatSize, toHex } from "../../formats";
import { Icon, KeyText, VirtualList } from "../../ui";
import type { KeyTree } from "./tree";
import type { LoadedTree } from "./useKeyTree";

export interface Selection {
  name: Uint8Array;
  isFolder: boolean;
}

const INDENT = 16;
const MAX_INDENTS = 10;
const PAGE_ROWS = 20;

interface TreeViewProps {
  tree: KeyTree;
  loader: LoadedTree;
  flat: boolean;
  selection?: Selection;
  onSelect(selection: Selection): void;
}

/** The folders and keys as a tree with counts. */
export function TreeView({ tree, loader, flat, selection, onSelect }: TreeViewProps) {
  const id = useId();
  const [cursor, setCursor] = useState<number>();
  const size = tree.size;
  const active = cursor === undefined ? undefined : Math.min(cursor, size - 1);

  useEffect(() => {
    if (selection) loader.run(async () => setCursor(await tree.reveal(selection.name, selection.isFolder)));
  }, [tree, selection && toHex(selection.name), selection?.isFolder]);

  const choose = (position: number) => {
    const item = tree.itemAt(position);
    setCursor(position);
    if (!item?.row) return;
    const { name, key_count } = item.row;
    const open = key_count > 0n && item.listing.child(name);
    if (open) tree.close(open);
    else if (key_count > 0n) loader.run(() => tree.open(item.listing, item.index, name));
    onSelect({ name, isFolder: key_count > 0n });
  };

  const onKeyDown = (event: KeyboardEvent) => {
    const at = active ?? -1;
    const item = at < 0 ? undefined : tree.itemAt(at);
    const folder = item?.row?.key_count ? item.row.name : undefined;
    const open = folder && item?.listing.child(folder);
    const next = {
      ArrowDown: at + 1,
      ArrowUp: at - 1,
      PageDown: at + PAGE_ROWS,
      PageUp: at - PAGE_ROWS,
      Home: 0,
      End: size,
    }[event.key];
    if (next !== undefined) setCursor(Math.max(0, Math.min(size - 1, next)));
    else if (!item || event.altKey) return;
    else if (event.key === "Enter" || event.key === " ") choose(at);
    else if (event.key === "ArrowRight" && open) setCursor(at + 1);
    else if (event.key === "ArrowRight" && folder) loader.run(() => tree.open(item.listing, item.index, folder));
    else if (event.key === "ArrowLeft" && open) tree.close(open);
    else if (event.key === "ArrowLeft" && item.listing.parent)
      setCursor(tree.positionOf(item.listing.parent, item.listing.index));
    else return;
    event.preventDefault();
  };

  const renderRow = (position: number, style: CSSProperties) => {
    const item = tree.itemAt(position);
    if (!item) return null;
    const { listing, index, row } = item;
    const isFolder = !!row && row.key_count > 0n;
    const open = isFolder && !!listing.child(row.name);
    const shortName = row?.name.subarray(listing.parent ? listing.prefix.length : 0);
    return (
      <div
        key={position}
        id={position === active ? id : undefined}
        role="treeitem"
        aria-level={listing.depth + 1}
        aria-posinset={index + 1}
        aria-setsize={listing.rowCount}
        aria-expanded={isFolder ? open : undefined}
        aria-selected={!!row && !!selection && selection.isFolder === isFolder && equalBytes(selection.name, row.name)}
        aria-label={row ? undefined : "Loading"}
        className={`tree-row ${position === active ? "tree-cursor" : ""}`}
        style={{ ...style, "--indent": `${Math.min(listing.depth, MAX_INDENTS) * INDENT}px` } as CSSProperties}
        onClick={() => choose(position)}
      >
        {!flat && (
          <span className="tree-toggle">{isFolder && <Icon of={open ? ChevronDown : ChevronRight} size={12} />}</span>
        )}
        {row && shortName ? (
          <>
            <Icon of={isFolder ? (open ? FolderOpen : Folder) : KeyRound} />
            <span className="grow row">
              {shortName.length > 0 ? (
                <KeyText bytes={shortName} />
              ) : (
                <span className="faint truncate">the name of the folder itself</span>
              )}
            </span>
            {!!row.version?.lease && (
              <span role="img" aria-label="with a lease" title="With a lease" className="row">
                <Icon of={Timer} size={12} />
              </span>
            )}
            <span className={isFolder ? "tree-count" : "tree-size"}>
              {isFolder ? formatCount(row.key_count) : formatSize(row.version?.value_size ?? 0)}
            </span>
          </>
        ) : (
          <span className="tree-loading" />
        )}
      </div>
    );
  };

  return (
    <VirtualList
      role="tree"
      aria-label="Keys"
      aria-activedescendant={active === undefined ? undefined : id}
      className="tree"
      count={size}
      renderRow={renderRow}
      activeIndex={active}
      onRange={loader.show}
      onKeyDown={onKeyDown}
      onFocus={(event) => event.currentTarget.matches(":focus-visible") && setCursor(cursor ?? 0)}
      onPointerMove={() => Object.assign(loader.held, { current: true })}
      onPointerLeave={() => Object.assign(loader.held, { current: false })}
    />
  );
}
