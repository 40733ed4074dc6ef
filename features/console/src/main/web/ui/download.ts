import { decodeUtf8 } from "../formats";

/** Saves data as a file that is named after a key. Its type keeps the browser from showing it. */
export function download(key: Uint8Array, suffix: string, parts: (string | Uint8Array)[]): void {
  const name = (decodeUtf8(key) ?? "")
    .split("/")
    .findLast(Boolean)
    ?.replace(/[^\p{L}\p{N}._-]+/gu, "_")
    .replace(/^\.+/, "")
    .slice(0, 100);
  const url = URL.createObjectURL(new Blob(parts as BlobPart[], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href: url, download: (name || "keys") + suffix }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
