import { Observable } from "../api";

const STORAGE_KEY = "concordkv.theme";
const systemDark = matchMedia("(prefers-color-scheme: dark)");

/** Whether the page is dark at present. */
export const darkTheme = new Observable(false);

function apply(choice: string | null | undefined): void {
  if (choice) document.documentElement.dataset.theme = choice;
  else delete document.documentElement.dataset.theme;
  darkTheme.set(choice ? choice === "dark" : systemDark.matches);
}

/** Changes between light and dark. If the result is the theme of the system, the page follows the system again. */
export function switchTheme(): void {
  const dark = !darkTheme.get();
  const choice = dark === systemDark.matches ? "" : dark ? "dark" : "light";
  apply(choice);
  localStorage.setItem(STORAGE_KEY, choice);
}

/** The present value of a CSS colour such as `var(--accent)`, as `rgb(...)` for a canvas. */
export function resolveColor(color: string): string {
  const probe = document.body.appendChild(document.createElement("span"));
  probe.style.color = color;
  const resolved = getComputedStyle(probe).color;
  probe.remove();
  return resolved;
}

systemDark.addEventListener("change", () => apply(document.documentElement.dataset.theme));
try {
  apply(localStorage.getItem(STORAGE_KEY));
} catch {
  apply(undefined); // The browser forbids storage.
}
