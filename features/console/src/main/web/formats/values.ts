// The formats in which a value is shown and edited. Text and bytes convert without a loss.
import { decodeUtf8, hasPrefix, toHex, utf8 } from "./bytes";
import { describeKubernetes, isEncryptedByKubernetes, isKubernetesObject } from "./kubernetes";

export type ValueFormat = "json" | "yaml" | "text" | "hex" | "kubernetes";

export const FORMAT_NAMES: Record<ValueFormat, string> = {
  json: "JSON",
  yaml: "YAML",
  text: "Text",
  hex: "Hex",
  kubernetes: "Kubernetes",
};

export const HEX_LINE_BYTES = 16;

/** Control characters other than tabs and line ends mark binary data. */
const BINARY = /[^\P{Cc}\t\n\r]/u;
const YAML_ENTRY = /^(?:- +)?["']?[\w./-]+["']?:(?: |$)/;

/** The most likely format of a value. */
export function detectFormat(key: Uint8Array, value: Uint8Array): ValueFormat {
  if (isKubernetesObject(value)) return "kubernetes";
  const text = decodeUtf8(value);
  if (text === undefined || BINARY.test(text) || isEncryptedByKubernetes(value)) return "hex";
  if (/^\s*[[{]/.test(text) && jsonError(text) === undefined) return "json";
  const extension = /\.(json|ya?ml)$/i.exec(decodeUtf8(key) ?? "")?.[1].toLowerCase();
  if (extension) return extension === "json" ? "json" : "yaml";
  const lines = text.split(/\r?\n/, 20).filter((line) => /^[^\s#]/.test(line));
  const structured = lines.every((line) => line === "---" || line.startsWith("- ") || YAML_ENTRY.test(line));
  return structured && text.trim().includes("\n") && lines.some((line) => YAML_ENTRY.test(line)) ? "yaml" : "text";
}

/** Whether `format` can show `value`. */
export function canShow(format: ValueFormat, value: Uint8Array): boolean {
  if (format === "kubernetes") return isKubernetesObject(value);
  return format === "hex" || decodeUtf8(value) !== undefined;
}

/** The text of a value in a format that can show it. */
export function valueToText(format: ValueFormat, value: Uint8Array): string {
  if (format === "kubernetes") return describeKubernetes(value);
  return format === "hex" ? hexLines(value).join("\n") : (decodeUtf8(value) ?? "");
}

/** The bytes of edited text, or the reason why it has none. */
export function textToValue(format: ValueFormat, text: string): Uint8Array | string {
  if (format !== "hex") return /\p{Cs}/u.test(text) ? "The text has half of a character. Remove it." : utf8(text);
  const wrong = /[^\s0-9a-f]/iu.exec(text);
  if (wrong) return `Line ${text.slice(0, wrong.index).split("\n").length}: “${wrong[0]}” is no hex digit.`;
  const odd = text.split("\n").findIndex((line) => line.split(/\s+/).some((group) => group.length % 2 === 1));
  if (odd >= 0) return `Line ${odd + 1}: each byte needs two hex digits.`;
  const digits = text.replace(/\s/g, "");
  return Uint8Array.from({ length: digits.length / 2 }, (_, at) =>
    Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16),
  );
}

function hexLines(value: Uint8Array): string[] {
  return Array.from({ length: Math.ceil(value.length / HEX_LINE_BYTES) }, (_, line) =>
    toHex(value.subarray(line * HEX_LINE_BYTES, (line + 1) * HEX_LINE_BYTES)).replace(/..(?!$)/g, "$& "),
  );
}

/** The bytes of a line of hex as ASCII, with a dot for each other byte. */
export function asciiOfHex(line: string): string {
  const bytes = (line.match(/[0-9a-f]{2}/gi) ?? []).map((digits) => Number.parseInt(digits, 16));
  return bytes.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : "·")).join("");
}

/** The line end for the editor: CRLF only if all lines have it. Other carriage returns stay characters of their line. */
export function lineEndOf(text: string): "\n" | "\r\n" {
  return text.includes("\r\n") && !/(?<!\r)\n/.test(text) ? "\r\n" : "\n";
}

/** The reason why `text` is no JSON. */
export function jsonError(text: string): string | undefined {
  try {
    JSON.parse(text.replace(/^\ufeff/, ""));
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

const MAX_INDENT = 40;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

function withoutBlanks(token: string): string {
  return /^[{[]/.test(token) ? token.replace(/\s/g, "") : token;
}

/** Removes the blanks between the tokens of valid JSON. It undoes `indentJson` for JSON that had none. */
export function compactJson(text: string): string {
  return (text.match(JSON_TOKEN) ?? []).map(withoutBlanks).join("");
}

/** Indents valid JSON. Only blanks change: numbers, escapes and repeated names stay as they are. */
export function indentJson(text: string): string {
  const parts: string[] = [];
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
  for (const token of text.match(JSON_TOKEN) ?? []) {
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") {
      depth--;
      parts.push(newLine());
    }
    parts.push(token === ":" ? ": " : withoutBlanks(token));
    if (token === "{" || token === "[" || token === ",") parts.push(newLine());
  }
  return parts.join("");
}

/** Whether a value is a Secret of Kubernetes, which stays hidden until the user asks for it. */
export function isSecret(key: Uint8Array, value: Uint8Array): boolean {
  if (isEncryptedByKubernetes(value)) return false;
  const head = String.fromCharCode(...value.subarray(0, 256));
  if (isKubernetesObject(value)) return head.includes("\x02v1\x12\x06Secret");
  return hasPrefix(key, utf8("/registry/secrets/")) || /(?:"kind"\s*:\s*"Secret"|^kind: *Secret\s)/m.test(head);
}
