// Converts between the JSON of the gateway and typed messages: bytes are `Uint8Array`, 64-bit numbers are `bigint`,
// and absent fields have their default values.
import { firstValues, type Methods, messages, methods } from "proto-schema";
import { fromBase64, toBase64 } from "../formats";

export type Method = keyof Methods;

/** A message in which each field may be left out. */
export type Input<T> = T extends Uint8Array | bigint | string | number | boolean
  ? T
  : T extends (infer Element)[]
    ? Input<Element>[]
    : { [Field in keyof T]?: Input<T[Field]> };

export type RequestOf<M extends Method> = Input<Methods[M][0]>;
export type ResponseOf<M extends Method> = Methods[M][1];

export function encodeRequest(request: unknown): string {
  return JSON.stringify(request, function (this: Record<string, unknown>, name, value) {
    const original = this[name];
    if (original instanceof Uint8Array) return toBase64(original);
    return typeof value === "bigint" ? value.toString() : value;
  });
}

export function decodeResponse<M extends Method>(method: M, json: unknown): ResponseOf<M> {
  return decode(methods[method][1], json) as ResponseOf<M>;
}

function decode(type: string, json: unknown): unknown {
  if (type === "Uint8Array") return fromBase64((json as string | undefined) ?? "");
  if (type === "bigint") return BigInt((json as string | undefined) ?? 0);
  if (type === "number") return Number(json ?? 0);
  if (type === "string") return json ?? "";
  if (type === "boolean") return json ?? false;
  if (type in firstValues) return json ?? firstValues[type];
  const message: Record<string, unknown> = {};
  for (const [name, fieldType, shape] of messages[type]) {
    const value = (json as Record<string, unknown>)[name];
    if (shape === "list") {
      message[name] = ((value ?? []) as unknown[]).map((element) => decode(fieldType, element));
    } else if (shape === "map") {
      const entries = Object.entries(value ?? {});
      message[name] = Object.fromEntries(entries.map(([key, element]) => [key, decode(fieldType, element)]));
    } else if (shape === "one" || value !== undefined) {
      message[name] = decode(fieldType, value);
    }
  }
  return message;
}
