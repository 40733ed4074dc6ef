import { execFileSync } from "node:child_process";
import { expect, test } from "@playwright/test";
import * as formats from "../../main/web/formats";

const { escapeBytes, parseEscaped, utf8 } = formats;

/** All single bytes, and sequences of the bytes that begin and continue characters and escapes. */
function awkwardBytes(): Uint8Array[] {
  const parts = [0x00, 0x0a, 0x27, 0x5c, 0x6e, 0x78, 0x80, 0xae, 0xbb, 0xbf, 0xc2, 0xe2, 0xed, 0xef, 0xf0, 0xff];
  const triples = parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => Uint8Array.of(a, b, c))));
  const texts = ["\\x41", "\\u{41}", "a b", "$(id)`id`!*", "=a", "~", "größe/😀", "\u{e0041}"].map(utf8);
  return [...Array.from({ length: 256 }, (_, byte) => Uint8Array.of(byte)), ...triples, ...texts];
}

test("escaped bytes are visible text that gives the same bytes again", () => {
  const lost = awkwardBytes().filter((bytes) => {
    const text = escapeBytes(bytes);
    return /[\p{Cc}\p{Cf}]/u.test(text) || !formats.equalBytes(parseEscaped(text), bytes);
  });
  expect(lost).toEqual([]);
  expect(escapeBytes(formats.concatBytes(utf8("ä\n\u202e\\"), Uint8Array.of(0, 0xff)))).toBe(
    "ä\\n\\u{202e}\\\\\\x00\\xff",
  );
  expect(parseEscaped("C:\\dir\\u{110000}")).toEqual(utf8("C:\\dir\\u{110000}"));
});

test("the range of a prefix ends behind its last key", () => {
  expect(formats.prefixRange(utf8("a/")).range_end).toEqual(utf8("a0"));
  expect(formats.prefixRange(Uint8Array.of(1, 0xff)).range_end).toEqual(Uint8Array.of(2));
  expect(formats.prefixRange(Uint8Array.of(0xff)).range_end).toEqual(Uint8Array.of(0));
  expect(formats.prefixRange(utf8(""))).toEqual({ key: Uint8Array.of(0), range_end: Uint8Array.of(0) });
});

test("base64 keeps a large value", () => {
  const value = Uint8Array.from({ length: 300_000 }, (_, index) => index * 7);
  expect(formats.toBase64(value)).toBe(Buffer.from(value).toString("base64"));
  expect(formats.equalBytes(formats.fromBase64(formats.toBase64(value)), value)).toBe(true);
});

test("bash reads each quoted word as its bytes", () => {
  const words = awkwardBytes().filter((bytes) => !bytes.includes(0));
  const output = execFileSync("bash", { input: `printf '%s\\0' ${formats.shellCommand(words)}` });
  expect(output.equals(formats.concatBytes(...words.flatMap((word) => [word, Uint8Array.of(0)])))).toBe(true);
  expect(formats.shellCommand(["put", "--lease=1f", "a b", ""])).toBe("put --lease=1f 'a b' ''");
  expect(formats.shellCommand(["get", Uint8Array.of(0)])).toBeUndefined();
});

test("numbers have three digits and a unit", () => {
  expect([0, 1023, 1024, 1536, 1_048_575, 2n ** 31n].map(formats.formatSize)).toEqual([
    "0 B",
    "1,023 B",
    "1 KiB",
    "1.5 KiB",
    "1 MiB",
    "2 GiB",
  ]);
  expect([0.25, 1.234, 999.7, 59_990, 185_000, 7_800_000, 90_000_000].map(formats.formatDuration)).toEqual([
    "250 µs",
    "1.23 ms",
    "1 s",
    "1 min",
    "3 min 5 s",
    "2 h 10 min",
    "1 d 1 h",
  ]);
  expect([0, 0.0001, 0.125, 1].map(formats.formatPercent)).toEqual(["0 %", "< 0.1 %", "12.5 %", "100 %"]);
  expect([formats.formatCompact(12_345), formats.plural(1n, "key"), formats.plural(2000, "key")]).toEqual([
    "12.3K",
    "1 key",
    "2,000 keys",
  ]);
});

test("numbers of 64 bits keep all digits", () => {
  expect(formats.formatCount(2n ** 63n - 1n)).toBe("9,223,372,036,854,775,807");
  expect(formats.formatId(2n ** 64n - 2n)).toBe("fffffffffffffffe");
});
