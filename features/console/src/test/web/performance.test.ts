import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, screenshot, test } from "./harness";

test("load leads to its key and its slow request, only in its own keyspace", async ({ page, startNode }) => {
  const node = await startNode("--warning-unary-request-duration=1us");
  await node.concord("keyspace", "create", "loaded", "--shards=2");
  const key = `jobs/${HOSTILE}`;
  // The members count only recent calls, so each attempt makes one.
  const underLoad = (check: () => Promise<void>) =>
    expect(async () => {
      await node.put(key, "value", { keyspace: "loaded" });
      await check();
    }).toPass();
  const soon = { timeout: 500 };
  const region = (name: string) => page.getByRole("region", { name });

  await page.goto(node.page("performance"));
  await underLoad(() => expect(region("Latency by method")).toContainText("KV/Put", soon));
  await expect(region("Hottest keys")).toContainText("No calls for keys");
  await expect(page.getByRole("figure", { name: "Writes, p99" })).toBeVisible();
  await expect(page.getByText("onerror")).toHaveCount(0);
  await screenshot(page, "performance-empty");

  await page.goto(node.page("performance?keyspace=loaded"));
  await underLoad(() => expect(region("Hottest keys")).toContainText(HOSTILE_SHOWN, soon));
  await underLoad(() => expect(region("Heat map")).toContainText("jobs/<img src=x onerror=alert(1)>/", soon));
  await region("Heat map").getByRole("button", { name: "Shards" }).click();
  await underLoad(() => expect(region("Heat map")).toContainText(/Shard \d/, soon));
  await expectAccessible(page);
  await screenshot(page, "performance");
  await page.getByRole("button", { name: "Show the heat map as a table" }).click();
  await underLoad(() => expect(page.getByRole("grid", { name: "Heat map" })).toContainText("calls/s", soon));

  await region("Slow requests").getByRole("row").filter({ hasText: "KV/Put" }).first().click();
  const details = page.getByRole("complementary", { name: /KV\/Put took/ });
  await expect(details).toContainText(HOSTILE_SHOWN);
  await screenshot(page, "performance-slow");
  await details.getByRole("button", { name: "Open key" }).click();
  await expect(page).toHaveURL(/#\/keys\?keyspace=loaded&key=jobs\//);
});
