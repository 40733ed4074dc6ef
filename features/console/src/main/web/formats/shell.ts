import { decodeUtf8, escapeText, toHex, utf8 } from "./bytes";

export type Word = string | Uint8Array;

/** Quotes one argument for bash and zsh. Returns undefined for a zero byte, which no argument can hold. */
export function quoteWord(word: Word): string | undefined {
  const bytes = typeof word === "string" ? utf8(word) : word;
  if (bytes.includes(0)) return undefined;
  const text = decodeUtf8(bytes);
  if (text !== undefined && /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text)) return text;
  if (text !== undefined && escapeText(text) === text) return `'${text.replaceAll("'", "'\\''")}'`;
  const escaped = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte);
    return /[ -~]/.test(character) && !"'\\!".includes(character) ? character : `\\x${toHex(Uint8Array.of(byte))}`;
  });
  return `$'${escaped.join("")}'`;
}

/** A command line of `words`; undefined if a shell cannot express one of them. */
export function shellCommand(words: Word[]): string | undefined {
  const quoted = words.map(quoteWord);
  return quoted.includes(undefined) ? undefined : quoted.join(" ");
}
