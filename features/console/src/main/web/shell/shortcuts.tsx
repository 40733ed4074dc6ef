import { useEffect } from "react";
import { Dialog, type PageEntry } from "../ui";

const COMMON = [
  { keys: "Ctrl K", effect: "Find a page, key or action" },
  { keys: "/", effect: "Go to the filter of the page" },
  { keys: "↑ ↓", effect: "Move in a table or list" },
  { keys: "Enter", effect: "Open the row" },
  { keys: "Esc", effect: "Close the dialog or the details" },
  { keys: "?", effect: "Show this list" },
];

/** Handles the keys that work on all pages. */
export function useShortcuts(open: (overlay: "palette" | "shortcuts") => void): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.defaultPrevented || document.querySelector("dialog[open]")) return;
      const target = event.composedPath()[0];
      const typing =
        target instanceof HTMLElement && (target.isContentEditable || target.matches("input, textarea, select"));
      const command = event.ctrlKey || event.metaKey;
      if (command && event.key === "k") open("palette");
      else if (typing || command) return;
      else if (event.key === "?") open("shortcuts");
      else if (event.key === "/") document.querySelector<HTMLElement>("[data-filter]")?.focus();
      else return;
      event.preventDefault();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, [open]);
}

export function ShortcutList({ page, onClose }: { page?: PageEntry; onClose(): void }) {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl className="shortcuts">
        {[...COMMON, ...(page?.shortcuts ?? [])].map(({ keys, effect }) => (
          <div key={effect}>
            <dt>{effect}</dt>
            <dd>
              <kbd>{keys}</kbd>
            </dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
