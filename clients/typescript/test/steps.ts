// The steps of transactions in clients/contract, for the driver and for the replay of their table.

import { setTimeout } from "node:timers/promises";
import { type Entry, type InKeyspace, type Lease, type Lock, prefix } from "@concordkv/client";

export type Handles = <T>(name: string) => T;

export class BlockError extends Error {}

export const show = (pair: Entry) => `${pair.key}=${pair.text}`;

export function addition([delta = "", min = "-", max = "-", expiry = "-"]: string[], handle: Handles) {
  const bound = (word: string) => (word === "-" ? undefined : BigInt(word));
  const [kind, word = ""] = expiry.split("/");
  const lease = kind === "lease" ? handle<Lease>(word).id : undefined;
  const ttlSeconds = kind === "ttl" ? Number(word) : undefined;
  return [BigInt(delta), { min: bound(min), max: bound(max), lease, ttlSeconds }] as const;
}

export function parse(step: string): { verb: string; key: string; value: string } {
  const [verb = "", key = "", value = ""] = step.split(/[:=]/);
  return { verb, key, value };
}

/** Returns the options of a transaction with these steps. */
export function limitOf([first = ""]: string[]) {
  return { totalTimeoutMillis: parse(first).verb === "within" ? Number(parse(first).key) : undefined };
}

export async function run(part: InKeyspace, steps: string[], handle: Handles): Promise<string[]> {
  const found: (Entry | undefined)[] = [];
  let tx = part("");
  for (const step of steps) {
    const { verb, key, value } = parse(step);
    if (verb === "try") await run(() => tx, [step.slice("try:".length)], handle).catch(() => {});
    if (verb === "in") tx = part(key);
    if (verb === "get") found.push(await tx.get(key));
    if (verb === "fetch") found.push(...(await tx.getMany(key ? key.split(",") : [])));
    if (verb === "scan") found.push(...(await tx.scan(prefix(key))));
    if (verb === "put") tx.put(key, value);
    if (verb === "add") tx.put(key, String(Number((await tx.get(key))?.text ?? 0) + Number(value)));
    if (verb === "sum") tx.add(key, ...addition(value.split(","), handle));
    if (verb === "delete") tx.delete(key);
    if (verb === "guard") await tx.guard(handle<Lock>(key));
    const result = verb === "result" && (await tx.get(key));
    if (result) tx.setResult(result.text);
    if (verb === "fail" || (verb === "unless" && (await tx.get(key)))) throw new BlockError("the block has failed");
    if (verb === "sleep") await setTimeout(Number(key));
  }
  return found.flatMap((pair) => (pair ? show(pair) : []));
}
