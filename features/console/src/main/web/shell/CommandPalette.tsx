// biome-ignore-all lint/a11y: the field has the focus and the keys for the list, as in a combobox
import { Database, KeyRound, Search, SunMoon } from "lucide-static";
import { type KeyboardEvent, useEffect, useId, useState } from "react";
import { type KeyRights, useCall, useKeyRights, useKeyspaces } from "../api";
import { escapeBytes, hasPrefix, parseEscaped, prefixRange, rangesWithin } from "../formats";
import { goTo, Icon, PartialReadNote, registeredPages, switchTheme, useModal } from "../ui";

interface Entry {
  kind: string;
  title: string;
  icon: string;
  run(): void;
}

const MAX_KEYS = 8n;
const MAX_KEYSPACES = 8;
const TYPING_PAUSE_MILLIS = 150;

function useEntries(typed: string, rights?: KeyRights): Entry[] {
  const pages = registeredPages();
  const [settled, setSettled] = useState("");
  useEffect(() => {
    const timer = setTimeout(() => setSettled(typed), TYPING_PAUSE_MILLIS);
    return () => clearTimeout(timer);
  }, [typed]);
  // A limited user may read only a part of the prefix.
  const [range] = rangesWithin(rights?.readable ?? [], prefixRange(parseEscaped(settled)));
  const keys = useCall(
    "KV/Range",
    { ...range, limit: MAX_KEYS, keys_only: true, serializable: true },
    { enabled: settled !== "" && !!range, keepPrevious: true },
  );
  const words = typed.toLowerCase().split(/\s+/);
  const matches = (entry: Entry) => words.every((word) => entry.title.toLowerCase().includes(word));
  const named: Entry[] = [
    ...pages.map((page) => ({ kind: "Page", title: page.title, icon: page.icon, run: () => goTo(page.path) })),
    ...pages.flatMap((page) =>
      (page.actions ?? []).map(({ title, params }) => ({
        kind: "Action",
        title,
        icon: page.icon,
        run: () => goTo(page.path, params),
      })),
    ),
    { kind: "Action", title: "Switch between light and dark", icon: SunMoon, run: switchTheme },
  ];
  const here = location.hash.slice(2).split("?")[0];
  const keyspaces = (useKeyspaces() ?? []).map(({ name }) => ({
    kind: "Keyspace",
    title: name,
    icon: Database,
    run: () => goTo(here, { keyspace: name }),
  }));
  const found = (keys.data?.kvs ?? [])
    .filter(({ key }) => hasPrefix(key, parseEscaped(typed)))
    .map(({ key }) => ({ kind: "Key", title: escapeBytes(key), icon: KeyRound, run: () => goTo("keys", { key }) }));
  return [...named.filter(matches), ...keyspaces.filter(matches).slice(0, MAX_KEYSPACES), ...found];
}

/** Finds pages, actions, keyspaces, and keys by their prefix. */
export function CommandPalette({ onClose }: { onClose(): void }) {
  const dialog = useModal();
  const id = useId();
  const [typed, setTyped] = useState("");
  const [cursor, setCursor] = useState(0);
  const rights = useKeyRights().data;
  const entries = useEntries(typed, rights);
  const active = Math.min(cursor, entries.length - 1);
  const choose = (entry: Entry) => {
    onClose();
    entry.run();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (entries.length === 0 || (!step && event.key !== "Enter")) return;
    event.preventDefault();
    if (!step) return choose(entries[active]);
    const next = (active + step + entries.length) % entries.length;
    setCursor(next);
    document.getElementById(id + next)?.scrollIntoView({ block: "nearest" });
  };
  return (
    <dialog
      ref={dialog}
      className="dialog palette"
      aria-label="Command palette"
      onClose={onClose}
      onClick={(event) => event.target === dialog.current && onClose()}
    >
      <div className="palette-field">
        <Icon of={Search} size={16} />
        <input
          role="combobox"
          aria-label="Find a page, key or action"
          aria-expanded={entries.length > 0}
          aria-controls={id}
          aria-activedescendant={active < 0 ? undefined : id + active}
          placeholder="Find a page, an action, or a key by its prefix"
          spellCheck={false}
          autoComplete="off"
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            setCursor(0);
          }}
          onKeyDown={onKeyDown}
        />
        <kbd>Esc</kbd>
      </div>
      <div id={id} role="listbox" aria-label="Results" hidden={entries.length === 0}>
        {entries.map((entry, index) => (
          <div
            key={entry.kind + entry.title}
            id={id + index}
            role="option"
            className="menu-item"
            aria-selected={index === active}
            onPointerMove={() => setCursor(index)}
            onClick={() => choose(entry)}
          >
            <Icon of={entry.icon} />
            <span className={entry.kind === "Key" ? "grow truncate mono" : "grow truncate"}>{entry.title}</span>
            <span className="faint small">{entry.kind}</span>
          </div>
        ))}
      </div>
      {entries.length === 0 && <p className="menu-note">Nothing matches.</p>}
      {typed !== "" && (
        <div className="palette-note">
          <PartialReadNote rights={rights} prefix={parseEscaped(typed)} />
        </div>
      )}
    </dialog>
  );
}
