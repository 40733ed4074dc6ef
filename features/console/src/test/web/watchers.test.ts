import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, type Server, screenshot, test } from "./harness";

const base64 = (text: string) => Buffer.from(text).toString("base64");

let streams: AbortController;
test.beforeEach(() => {
  streams = new AbortController();
});
test.afterEach(() => streams.abort());

/** Opens one stream with a watch for each range. A range that ends with a slash is a prefix. */
function watch(node: Server, agent: string, ranges: string[]): Promise<Response> {
  const requests = ranges.map((key) => ({
    create_request: { key: base64(key), range_end: key.endsWith("/") ? base64(`${key.slice(0, -1)}0`) : "" },
  }));
  const body = requests.map((request) => JSON.stringify(request)).join("\n");
  return fetch(`${node.url}/v3/watch`, {
    method: "POST",
    headers: { "User-Agent": agent },
    body,
    signal: streams.signal,
  });
}

/** Reads a stream until it ends, and gives its text so far. */
function follow(response: Response): () => string {
  let text = "";
  void (async () => {
    for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) text += part;
  })().catch(() => {
    text += "broken off";
  });
  return () => text;
}

test("shows a lagging watch first, and cancels one", async ({ page, node }) => {
  const received = follow(
    await watch(node, "<b>agent</b>", [`watchers/${HOSTILE}`, "watchers/config/", "watchers/jobs/"]),
  );
  const unread = await watch(node, "slow reader", ["watchers/large"]);
  const lagging = async () => {
    await node.put("watchers/large", "x".repeat(1_000_000));
    return (await node.call("Inspection/ListWatchers", { contains: "slow reader" })).watchers[0]?.revisions_behind > 1n;
  };
  await expect.poll(lagging, { intervals: [0] }).toBe(true);
  await page.goto(node.page("watchers?filter=watchers/"));
  const rows = page.getByRole("grid", { name: "Watches" }).getByRole("row");
  await expect(page.getByText("4 watches, 1 lagging")).toBeVisible();
  await expect(rows.nth(1)).toContainText("watchers/large");
  await screenshot(page, "watchers");

  await rows.filter({ hasText: "onerror" }).click();
  await expect(page.getByRole("complementary", { name: "Watch" })).toContainText(`watchers/${HOSTILE_SHOWN}`);
  await expectAccessible(page);
  await screenshot(page, "watchers-details");
  await page.getByRole("button", { name: "Cancel watch" }).click();
  await screenshot(page, "watchers-cancel");
  await page.getByRole("button", { name: "End the watch" }).click();
  await expect.poll(received).toContain("an operator has cancelled the watch");
  await expect(page.getByText("3 watches, 1 lagging")).toBeVisible();
  await unread.body?.cancel();
});

test("closes a connection", async ({ page, node }) => {
  const received = follow(await watch(node, "doomed <b>agent</b>", ["doomed"]));
  await page.goto(node.page("watchers?filter=doomed"));
  await page.getByRole("row", { name: "doomed" }).click();
  await page.getByRole("button", { name: "Show the connection" }).click();
  await page.getByRole("grid", { name: "Connections" }).getByRole("row").nth(1).click();
  await expectAccessible(page);
  await screenshot(page, "connections-details");
  await page.getByRole("button", { name: "Close connection" }).click();
  await expect(page.getByRole("dialog")).toContainText("1 open stream");
  await page.getByRole("dialog").getByRole("button", { name: "Close connection" }).click();
  await expect.poll(received).toContain("broken off");
  await expect(page.getByText("No connection matches")).toBeVisible();
  await page.getByLabel("Client, user or agent").fill("");
  await expect(page.getByRole("grid", { name: "Connections" })).toContainText("Mozilla");
  await screenshot(page, "connections");
});

test("groups 10,000 watches, and scrolls to the last one", async ({ page, node }) => {
  const keys = Array.from({ length: 9999 }, (_, number) => `many/${number % 3}/`);
  follow(await watch(node, "many", [...keys, "many/last"]));
  await page.goto(node.page("watchers?filter=many/&order=KEY"));
  await expect(page.getByText("The first 1,000 of 10,000 watches")).toBeVisible();
  const grid = page.getByRole("grid", { name: "Watches" });
  await expect(async () => {
    await grid.press("End");
    await expect(grid.getByText("many/last")).toBeVisible({ timeout: 500 });
  }).toPass();
  await screenshot(page, "watchers-many");

  await page.getByRole("button", { name: "By range" }).click();
  await expect(page.getByRole("row", { name: "many/1/" })).toHaveText([/3,333/]);
  await screenshot(page, "watchers-groups");
  await page.getByRole("row", { name: "many/1/" }).click();
  await expect(page.getByText("of 3,333 watches")).toBeVisible();
  await screenshot(page, "watchers-range");
});
