// Pages that the member has not served, in a real browser. The other origin is a server of this test.
import { once } from "node:events";
import { createServer } from "node:http";
import { expect, freePort, type Page, type Server, test } from "./harness";

const PUT = '{"key":"b3JpZ2lucw==","value":"eA=="}';

/** Sends a put in the three ways that need no preflight. Returns the statuses, and whether the WebSocket opened. */
async function tryToWrite(page: Page, target: string) {
  const url = `${target}/v3/kv/put`;
  const socket = await page.evaluate(
    ([address, body]) =>
      new Promise((resolve) => {
        const opened = new WebSocket(address.replace("http", "ws"));
        opened.onopen = () => opened.send(body);
        opened.onmessage = () => resolve(true);
        opened.onclose = () => resolve(false);
      }),
    [url, PUT],
  );
  const statusOf = async (send: Promise<unknown>) => (await Promise.all([page.waitForResponse(url), send]))[0].status();
  const fetched = await statusOf(
    page.evaluate(([address, body]) => void fetch(address, { method: "POST", mode: "no-cors", body }), [url, PUT]),
  );
  const form = await statusOf(
    page.evaluate(
      ([address, body]) => {
        // A form of plain text sends NAME=VALUE, which is the JSON if its first equals sign separates them.
        const at = body.indexOf("=");
        const field = Object.assign(document.createElement("input"), {
          name: body.slice(0, at),
          value: body.slice(at + 1),
        });
        const element = Object.assign(document.createElement("form"), {
          method: "POST",
          action: address,
          enctype: "text/plain",
        });
        document.body.appendChild(element).append(field);
        element.submit();
      },
      [url, PUT],
    ),
  );
  await page.waitForURL(url);
  return { socket, fetched, form };
}

const REFUSED = { socket: false, fetched: 403, form: 403 };

async function revision(node: Server) {
  return (await node.call("Maintenance/Status", {})).header?.revision;
}

test("a page of another origin or of an unknown host cannot write", async ({
  playwright,
  launchOptions,

  startNode,
}) => {
  const [node, open] = await Promise.all([startNode(), startNode("--cors=*")]);
  const port = await freePort();
  const other = createServer((_, response) =>
    response.setHeader("Content-Type", "text/html").end("<!doctype html><title>Other</title>"),
  );
  await once(other.listen(port, "127.0.0.1"), "listening");
  // The name leads to the member, as after DNS rebinding.
  const args = launchOptions.args?.map((each) => each.replace("=MAP *", "=MAP rebound.test 127.0.0.1, MAP *"));
  const browser = await playwright.chromium.launch({ ...launchOptions, args });
  try {
    const page = await browser.newPage();
    const before = await revision(node);
    await page.goto(`http://127.0.0.1:${port}/`);
    expect(await tryToWrite(page, node.url)).toEqual(REFUSED);

    const rebound = node.url.replace("127.0.0.1", "rebound.test");
    await page.goto(`${rebound}/version`);
    expect(await tryToWrite(page, rebound)).toEqual(REFUSED);
    expect(await revision(node)).toBe(before);

    await page.goto(`${node.url}/version`);
    expect(await tryToWrite(page, node.url)).toEqual({ socket: true, fetched: 200, form: 200 });

    // --cors=* opens the paths of etcd, and no others.
    await page.goto(`http://127.0.0.1:${port}/`);
    for (const [path, status] of [
      ["/v3/maintenance/status", 200],
      ["/v3/concordkv/keyspaces/list", 403],
    ] as const) {
      const url = open.url + path;
      const sent = page.evaluate(
        (address) => void fetch(address, { method: "POST", mode: "no-cors", body: "{}" }),
        url,
      );
      expect((await Promise.all([page.waitForResponse(url), sent]))[0].status(), path).toBe(status);
    }
  } finally {
    await browser.close();
    other.close();
  }
});
