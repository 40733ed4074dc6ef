// Downloads and uploads.
import { type ComponentProps, useRef } from "react";
import { decodeUtf8, formatSize } from "../../formats";
import { Button } from "../../ui";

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

/** No server takes a larger value with its usual settings. */
export const MAX_VALUE_BYTES = 16 << 20;

interface FileButtonProps extends Omit<ComponentProps<typeof Button>, "onClick" | "onError"> {
  maxBytes: number;
  onFile(content: Uint8Array, name: string): void;
  onError(reason: string): void;
}

/** A button that lets the user choose a file, and reads it. */
export function FileButton({ maxBytes, onFile, onError, ...button }: FileButtonProps) {
  const input = useRef<HTMLInputElement>(null);
  const read = async (field: HTMLInputElement) => {
    const file = field.files?.[0];
    if (!file) return;
    try {
      if (file.size > maxBytes)
        onError(`The file has ${formatSize(file.size)}. The console takes at most ${formatSize(maxBytes)}.`);
      else onFile(new Uint8Array(await file.arrayBuffer()), file.name);
    } catch (error) {
      onError(`The file cannot be read: ${(error as Error).message}`);
    }
    field.value = "";
  };
  return (
    <>
      <Button {...button} onClick={() => input.current?.click()} />
      <input ref={input} type="file" hidden onChange={(event) => void read(event.target)} />
    </>
  );
}
