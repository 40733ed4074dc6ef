// Uploads.
import { type ComponentProps, useRef } from "react";
import { formatSize } from "../../formats";
import { Button } from "../../ui";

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
