// Keys and values are bytes. This file converts them to text and back without a loss.

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Characters that are invisible, or that change the order of the text around them. */
const HIDDEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;
const SHORT_ESCAPES: Record<string, string> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };
const SHORT_MEANINGS: Record<string, string> = { n: "\n", r: "\r", t: "\t", "\\": "\\" };

export const NO_BYTES: Uint8Array = new Uint8Array();

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** The text of valid UTF-8, with its byte order mark; otherwise undefined. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return undefined;
  }
}

export function toBase64(bytes: Uint8Array): string {
  let binary = "";
  for (let i = 0; i < bytes.length; i += 8192) binary += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(binary);
}

export function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function concatBytes(...parts: Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    all.set(part, offset);
    offset += part.length;
  }
  return all;
}

/** The order of keys in the store. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0; i < a.length && i < b.length; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

export function hasPrefix(key: Uint8Array, prefix: Uint8Array): boolean {
  return equalBytes(key.subarray(0, prefix.length), prefix);
}

/** The range of all keys with `prefix`, as the fields of a request. The empty prefix gives all keys. */
export function prefixRange(prefix: Uint8Array): { key: Uint8Array; range_end: Uint8Array } {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length--;
  const end = length === 0 ? Uint8Array.of(0) : Uint8Array.from(prefix.subarray(0, length));
  if (length > 0) end[length - 1]++;
  return { key: prefix.length === 0 ? Uint8Array.of(0) : prefix, range_end: end };
}

/** Shows control and bidirectional characters as escapes. For names, labels and errors. */
export function escapeText(text: string): string {
  return text.replace(HIDDEN, (character) => {
    const code = character.codePointAt(0) ?? 0;
    const digits = code.toString(16);
    return SHORT_ESCAPES[character] ?? (code < 0x80 ? `\\x${digits.padStart(2, "0")}` : `\\u{${digits}}`);
  });
}

/** Bytes as one line of visible text. `parseEscaped` returns the same bytes. */
export function escapeBytes(bytes: Uint8Array): string {
  const visible = (text: string) => escapeText(text.replaceAll("\\", "\\\\"));
  const whole = decodeUtf8(bytes);
  if (whole !== undefined) return visible(whole);
  let text = "";
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i];
    const length = first < 0xc2 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const plausible = first < 0x80 || (length > 1 && (bytes[i + 1] & 0xc0) === 0x80);
    const character = plausible ? decodeUtf8(bytes.subarray(i, i + length)) : undefined;
    text += character === undefined ? `\\x${first.toString(16)}` : visible(character);
    i += character === undefined ? 1 : length;
  }
  return text;
}

/** The bytes of text with the escapes `\\`, `\n`, `\r`, `\t`, `\xff` and `\u{202e}`. Other backslashes stay. */
export function parseEscaped(text: string): Uint8Array {
  const parts = text.split(/(\\(?:[\\nrt]|x[0-9a-fA-F]{2}|u\{(?:10|[0-9a-fA-F])?[0-9a-fA-F]{1,4}\}))/);
  const bytes: number[] = [];
  parts.forEach((part, index) => {
    if (index % 2 === 1 && part[1] === "x") {
      bytes.push(Number.parseInt(part.slice(2), 16));
      return;
    }
    let plain = part;
    if (index % 2 === 1) plain = SHORT_MEANINGS[part[1]] ?? String.fromCodePoint(Number.parseInt(part.slice(3), 16));
    for (const byte of utf8(plain)) bytes.push(byte);
  });
  return Uint8Array.from(bytes);
}
