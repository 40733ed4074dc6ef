import { expect, test } from "@playwright/test";
import * as formats from "../../main/web/formats";

const { concatBytes, escapeBytes, NO_BYTES, parseEscaped, utf8 } = formats;

/** A field of a protobuf message with fewer than 128 bytes. */
function field(number: number, ...parts: (string | Uint8Array)[]): Uint8Array {
  const content = concatBytes(...parts.map((part) => (typeof part === "string" ? utf8(part) : part)));
  return concatBytes(Uint8Array.of(number * 8 + 2, content.length), content);
}

function kubernetes(kind: string, ...fields: Uint8Array[]): Uint8Array {
  return concatBytes(utf8("k8s\0"), field(1, field(1, "v1"), field(2, kind)), field(2, ...fields));
}

function diff(before: string, after: string): string[] {
  return formats
    .diffValues(NO_BYTES, parseEscaped(before), parseEscaped(after))
    .map((row) =>
      typeof row === "number" ? `(${row})` : { same: " ", added: "+", removed: "-" }[row.kind] + row.text,
    );
}

test("the format follows from the value and the key", () => {
  const cases = {
    '{"a":1}': "json",
    "a: 1\\nb:\\n  - c": "yaml",
    "error: disk": "text",
    "{oops": "text",
    "12": "text",
    "": "text",
    "a\\x00": "hex",
    "\\xff": "hex",
    "k8s:enc:aescbc:v1:x": "hex",
  };
  for (const [value, format] of Object.entries(cases))
    expect(formats.detectFormat(utf8("k"), parseEscaped(value)), value).toBe(format);
  expect(formats.detectFormat(utf8("app.YML"), utf8("a: 1"))).toBe("yaml");
  expect(formats.detectFormat(utf8("k"), kubernetes("Pod"))).toBe("kubernetes");
});

test("text, hex and indentation give the same bytes again", () => {
  const json = '{"id":12345678901234567890.10,"id":"a \\" \\u00e4 {,","none":{},"list":[1,[]]}';
  expect(formats.indentJson(json)).toContain('\n  "id": 12345678901234567890.10,\n');
  expect(formats.compactJson(formats.indentJson(json))).toBe(json);
  const text = utf8("\ufeffa\r\nb\nc\r");
  expect(formats.textToValue("text", formats.valueToText("text", text))).toEqual(text);
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  expect(formats.textToValue("hex", formats.valueToText("hex", all))).toEqual(all);
  expect(formats.textToValue("hex", "00\n0 1")).toBe("Line 2: each byte needs two hex digits.");
  expect(formats.textToValue("hex", "0g")).toContain("no hex digit");
  expect(["a\r\nb", "a\r\nb\n", "a"].map(formats.lineEndOf)).toEqual(["\r\n", "\n", "\n"]);
});

test("an object of Kubernetes shows its metadata by name and other fields by number", () => {
  const labels = [field(11, field(1, "app"), field(2, "web")), field(11, field(1, "tier"), field(2, "a\nb"))];
  const pod = kubernetes(
    "Pod",
    field(1, field(1, "web-0"), field(2), field(8, Uint8Array.of(8, 60)), ...labels),
    field(2, field(2, field(1, "nginx")), Uint8Array.of(32, 30)),
  );
  expect(formats.describeKubernetes(pod).split("\n")).toEqual([
    "apiVersion: v1",
    "kind: Pod",
    "metadata:",
    "  name: web-0",
    "  creationTimestamp: 1970-01-01T00:01:00Z",
    "  labels:",
    "    app: web",
    '    tier: "a\\nb"',
    "2:",
    "  2:",
    "    1: nginx",
    "  4: 30",
  ]);
  expect(
    [pod, kubernetes("Secret"), utf8('{"kind":"Secret"}')].map((value) => formats.isSecret(NO_BYTES, value)),
  ).toEqual([false, true, true]);
  for (let at = 0; at < pod.length; at++) {
    for (const damaged of [pod.subarray(0, at), pod.with(at, 0xff), pod.with(at, 1)]) {
      expect(typeof formats.valueToText(formats.detectFormat(NO_BYTES, damaged), damaged)).toBe("string");
    }
  }
});

test("a diff shows each change, also one of blanks or of bytes", () => {
  expect(diff('{"a":1,"b":2}', '{"a":1,"b":3}')).toEqual([" {", '   "a": 1,', '-  "b": 2', '+  "b": 3', " }"]);
  expect(diff('{"a":1}', '{"a": 1}')).toEqual(['-{"a":1}', '+{"a": 1}']);
  expect(diff("a\\r\\nb", "a\\nb")).toEqual(["-a\r", "+a", " b"]);
  expect(diff("1\n2\n3\n4\n5\n6", "1\n2\n3\n4\n5")).toEqual(["(2)", " 3", " 4", " 5", "-6"]);
  expect(diff("a", "a\\xff").map((line) => line.replace(/ +/g, " "))).toEqual(["-61 a", "+61 ff a·"]);
  const many = (word: string) => Array.from({ length: 3000 }, (_, line) => word + line).join("\n");
  expect(diff(many("a"), many("b"))).toHaveLength(6000);
});

test("an export gives the same pairs again, and a wrong file names its fault", () => {
  const pairs = [
    { key: parseEscaped("a\\x00"), value: NO_BYTES },
    { key: parseEscaped("\\xff"), value: parseEscaped("\\xfe") },
  ];
  expect(formats.readPairs(formats.writePairs(pairs.toReversed()).join(""))).toEqual(pairs);
  expect(() => formats.readPairs("null")).toThrow("no JSON list");
  expect(() => formats.readPairs('{"kvs":[{"key":"YQ==","value":"?"}]}')).toThrow("Entry 1: “value” is not in Base64");
  expect(() => formats.readPairs('{"kvs":[{"key":"YQ=="},{"key":"YQ=="}]}')).toThrow("the key a twice");
  const leased = formats.writePairs([{ key: parseEscaped("a"), value: parseEscaped(""), lease: 7587n }]).join("");
  expect(() => formats.readPairs(leased)).toThrow("a had a lease");
});

test("the ranges of roles merge, and cover only their keys", () => {
  const range = (key: string, end = "") => ({ key: parseEscaped(key), range_end: parseEscaped(end) });
  const shown = (ranges: formats.KeyRange[]) =>
    ranges.map(({ key, range_end }) => `${escapeBytes(key)} ${escapeBytes(range_end)}`);
  const merged = formats.mergeRanges([
    range("x", "\\x00"),
    range("b/", "b0"),
    range("a"),
    range("b0", "c"),
    range("y", "z"),
    range("q", "p"),
  ]);
  expect(shown(merged)).toEqual(["a a\\x00", "b/ c", "x \\x00"]);
  expect(shown(formats.rangesWithin(merged, range("b1", "y")))).toEqual(["b1 c", "x y"]);
  expect(
    [range("a"), range("b/", "b0"), range("a", "b"), range("c")].map((each) => formats.rangesCover(merged, each)),
  ).toEqual([true, true, false, false]);
  const prefixes = [range("a/", "a0"), range("ab", "ad"), range("a", "c"), range("\\x00", "\\x00")];
  expect(prefixes.map((each) => escapeBytes(formats.commonPrefix(each)))).toEqual(["a/", "a", "", ""]);
});
