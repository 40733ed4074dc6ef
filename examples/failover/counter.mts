// Increments a key under a lock until the key "stop" exists.
import { Client, ConcordError, LeaseLostError } from "@concordkv/client";

async function increment(client: Client): Promise<string> {
  await using lock = await client.lock("locks/counter");
  const value = String(Number((await client.get("counter"))?.text ?? 0) + 1);
  const { succeeded } = await client.batch([{ put: "counter", value }], { when: [lock.guard] });
  if (!succeeded) throw new LeaseLostError("another program has the lock");
  return value;
}

using client = new Client({ endpoints: process.argv.slice(2) });
using watch = await client.watch("counter");
for (;;) {
  let number: string;
  try {
    if (await client.get("stop")) break;
    number = await increment(client);
  } catch (error) {
    if (!(error instanceof ConcordError)) throw error;
    console.error("the round is repeated:", error.message);
    continue;
  }
  while (!(await watch.read()).some((event) => event.pair.text === number));
  console.log(number);
}
