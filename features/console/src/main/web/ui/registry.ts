import type { ComponentType } from "react";
import type { Params } from "./address";

export interface PageEntry {
  /** The address is `#/PATH`. */
  path: string;
  title: string;
  /** A page without a group stands at the top of the sidebar. */
  group?: "Data" | "Cluster" | "Security";
  /** The position in its group; smaller numbers come first. */
  order: number;
  /** An icon of `lucide-static`. */
  icon: string;
  component: ComponentType;
  /** Entries of the command palette. Each opens the page with these parameters, which must change no data. */
  actions?: { title: string; params: Params }[];
  /** The keys of this page, for the list that `?` shows. */
  shortcuts?: { keys: string; effect: string }[];
}

const entries: PageEntry[] = [];

export const PAGE_GROUPS = [undefined, "Data", "Cluster", "Security"] as const;

export function registerPage(entry: PageEntry): void {
  entries.push(entry);
  entries.sort((a, b) => PAGE_GROUPS.indexOf(a.group) - PAGE_GROUPS.indexOf(b.group) || a.order - b.order);
}

export function registeredPages(): readonly PageEntry[] {
  return entries;
}
