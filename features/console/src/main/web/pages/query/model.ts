// The conditions in the address, as requests and as options of `concord`.
import type { Input, v1 } from "../../api";

export type FieldType = v1.IndexField["type"];
export type Condition = [field: string, operator: string, value: string];

const COMPARISONS = ["=", "!=", ">=", ">", "<=", "<"];
const BOUNDS = new Map([
  [">=", "at_least"],
  [">", "above"],
  ["<=", "at_most"],
  ["<", "below"],
]);

export function fieldsOf(index: v1.IndexDeclaration, ...types: FieldType[]): string[] {
  return index.fields.filter((field) => types.includes(field.type)).map((field) => field.path);
}

/** A path may be text and one other type. */
export function typeOf(index: v1.IndexDeclaration, path: string): FieldType {
  return index.fields.find((field) => field.path === path && field.type !== "TEXT")?.type ?? "TEXT";
}

export function operatorsOf(type: FieldType): string[] {
  return [...(type === "GEO" ? ["within", "box"] : COMPARISONS), "has", "missing"];
}

export function needsValue(operator: string): boolean {
  return operator !== "has" && operator !== "missing";
}

export function parseConditions(text: string): Condition[] {
  try {
    return (JSON.parse(text) as unknown[][]).map((each) => [String(each[0]), String(each[1]), String(each[2])]);
  } catch {
    return [];
  }
}

function numbers(text: string, count: number): number[] | undefined {
  const all = text
    .replace(/km\s*$/i, "")
    .trim()
    .split(/[\s,;]+/)
    .filter(Boolean)
    .map(Number);
  return all.length === count && all.every(Number.isFinite) ? all : undefined;
}

interface Translated {
  request: Input<v1.FieldCondition>;
  option: string;
}

/** Undefined while the condition is incomplete. */
export function translate([field, operator, typed]: Condition): Translated | undefined {
  const value = typed.trim();
  if (!needsValue(operator))
    return { request: { field, exists: operator === "has" }, option: `--${operator}=${field}` };
  if (operator === "within") {
    const at = numbers(value, 3);
    return (
      at && {
        request: { field, circle: { center: { lat: at[0], lon: at[1] }, meters: at[2] * 1000 } },
        option: `--within=${field}:${at}km`,
      }
    );
  }
  if (operator === "box") {
    const at = numbers(value, 4);
    return (
      at && {
        request: { field, box: { south: at[0], west: at[1], north: at[2], east: at[3] } },
        option: `--box=${field}:${at}`,
      }
    );
  }
  if (!value) return undefined;
  const bound = BOUNDS.get(operator);
  return {
    request: bound
      ? { field, range: { [bound]: value } }
      : { field, negated: operator === "!=", any_of: { values: [value] } },
    option: `--where=${field}${operator}${/[,"']/.test(value) ? `"${value.replaceAll('"', '""')}"` : value}`,
  };
}

/** The keys that the user has chosen. */
export interface Selection {
  index: v1.IndexDeclaration;
  query: Input<v1.IndexQuery>;
  /** The arguments of the equal command. */
  command(verb: string, options: string[]): string[];
}

export function select(index: v1.IndexDeclaration, text: string, conditions: Condition[]): Selection {
  const complete = conditions.flatMap((each) => translate(each) ?? []);
  const words = text.startsWith("-") ? ["--", text] : text ? [text] : [];
  return {
    index,
    query: { index: index.name, text, where: complete.map((each) => each.request) },
    command: (verb, options) => [
      "index",
      verb,
      index.name,
      ...complete.map((each) => each.option),
      ...options,
      ...words,
    ],
  };
}
