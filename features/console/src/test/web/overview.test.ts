import { ALL_RUNNING, expect, expectAccessible, logIn, screenshot, test } from "./harness";

test("the overview shows the verdict, the load and the events", async ({ page, cluster }) => {
  const [n1] = cluster.members;
  await page.goto(`${n1.url}/console/`);
  await expect(page.getByRole("heading", { name: ALL_RUNNING })).toBeVisible();
  await expect(page.getByRole("list", { name: "Members" }).getByRole("link")).toHaveText([/n1/, /n2/, /n3/]);
  await expect(page.getByRole("list", { name: "Members" }).getByText("leader")).toHaveCount(1);

  await n1.call("Keyspaces/Create", { name: "overview-events" });
  await expect(page.getByRole("grid", { name: "Recent events" })).toContainText("overview-events");

  const writes = page.getByRole("figure", { name: "Write latency" });
  await writes.getByRole("button", { name: "Show Write latency as a table" }).click();
  await expect(async () => {
    await n1.put("overview/load", "value");
    await expect(writes.getByRole("grid")).toContainText(/\d [µm]?s/, { timeout: 1000 });
  }).toPass();
  await expectAccessible(page);
  await writes.getByRole("button", { name: "Show Write latency as a chart" }).click();

  // The cursor of one chart selects the same time in the others.
  // A new finding moves the chart away from the pointer.
  await expect(async () => {
    await page.getByRole("img", { name: "Chart of Requests a second" }).hover();
    await expect(writes).toContainText(/\d\d:\d\d:\d\d/, { timeout: 2000 });
  }).toPass();
  await screenshot(page, "overview");

  await page.getByRole("button", { name: "1 h", exact: true }).click();
  await expect(page).toHaveURL(/window=1h/);
});

test("a finding has its remedy, and only root sees it", async ({ page, startNode }) => {
  const node = await startNode("--cors=*");
  await page.goto(node.page("overview"));
  await expect(page.getByRole("list", { name: "Findings" })).toContainText("Any web page can read and change the data");

  const token = await node.enableAuth("secret");
  await node.call("Auth/UserAdd", { name: "reader", password: "secret" }, { token });
  await logIn(page, "reader", "secret");
  await expect(page.getByText("This page is for operators")).toBeVisible();
  await expect(page.getByRole("banner")).toContainText("Available");
  await page.getByRole("button", { name: "Log in as root" }).click();
  await logIn(page, "root", "secret");
  await expect(page.getByRole("heading", { name: ALL_RUNNING })).toBeVisible();
});

test("a hidden tab sends no calls", async ({ page, node }) => {
  await page.clock.install();
  await page.goto(node.page("overview"));
  await expect(page.getByRole("figure", { name: "Data size" })).toBeVisible();
  const callsWithin = async (hidden: boolean) => {
    await page.evaluate(async (value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
      await Promise.resolve();
      const original = window.fetch;
      document.body.dataset.calls = "0";
      window.fetch = (...request) => {
        // A queued call that was cancelled reaches `fetch`, which does not send it.
        if (!request[1]?.signal?.aborted) document.body.dataset.calls = String(Number(document.body.dataset.calls) + 1);
        return original(...request);
      };
    }, hidden);
    await page.clock.fastForward(60_000);
    return Number(await page.locator("body").getAttribute("data-calls"));
  };
  expect(await callsWithin(true)).toBe(0);
  await expect.poll(() => callsWithin(false)).toBeGreaterThan(0);
});
