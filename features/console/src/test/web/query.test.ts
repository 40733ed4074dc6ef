import { readFile } from "node:fs/promises";
import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, screenshot, test } from "./harness";

test("a new index is searched, plotted, grouped and saved, and text stays text", async ({ page, node }) => {
  for (let i = 0; i < 30; i++) {
    const about = i === 0 ? `Cakes ${HOSTILE}` : ["Fresh bread and cakes", "Coffee and tea"][i % 2];
    const place = { lat: 48.85 + (i * Math.sin(i)) / 1000, lon: 2.35 + (i * Math.cos(i)) / 300 };
    await node.put(
      `query/${i}`,
      JSON.stringify({ about, kind: i === 0 ? "=1+1" : ["bakery", "cafe"][i % 2], profit: i - 4, place }),
    );
  }
  await page.goto(node.page("query"));
  await page.getByRole("button", { name: "New index" }).click();
  const form = {
    Name: "shops",
    "Prefix of the keys": "query/",
    "Text fields": "about:English",
    Keywords: "kind",
    Numbers: "profit",
    Places: "place",
  };
  for (const [label, text] of Object.entries(form)) await page.getByRole("dialog").getByLabel(label).fill(text);
  await screenshot(page, "query-create");
  await page.getByRole("button", { name: "Create index" }).click();
  await expect(page.getByText("30 of 30 matching keys")).toBeVisible();

  await page.getByLabel("Words", { exact: true }).pressSequentially("cake");
  await page.getByRole("button", { name: "Add a condition" }).click();
  await page.getByLabel("Field", { exact: true }).selectOption("place");
  await page.getByLabel("Value").fill("48.85, 2.35, 50 km");
  await page.getByLabel("Order").selectOption("Nearest first");
  await expect(page.getByText("15 of 15 matching keys")).toBeVisible();
  const first = page.getByRole("grid", { name: "Hits" }).getByRole("row").nth(1);
  await expect(first).toContainText(HOSTILE_SHOWN);
  await expect(first.getByTitle("query/0")).toHaveText("…/0");
  await expect(first.locator("mark")).toHaveText("Cakes");
  await screenshot(page, "query-search");
  await expectAccessible(page);
  await page.getByRole("button", { name: "Plot" }).click();
  await expect(page.getByRole("img", { name: "The places" }).locator("circle")).toHaveCount(15);
  await screenshot(page, "query-plot");

  await page.getByRole("tab", { name: "Analytics" }).click();
  await page.getByRole("button", { name: "avg" }).click();
  await expect(page.getByRole("list", { name: "Chart" }).getByRole("listitem")).toHaveText(["bakery11", "=1+1-4"]);
  await screenshot(page, "query-analytics");
  await expectAccessible(page);
  const saved = page.waitForEvent("download");
  await page.getByRole("button", { name: "CSV" }).click();
  expect(await readFile(await (await saved).path(), "utf8")).toContain("\n'=1+1,1,-4,");

  await node.put("query/invalid", JSON.stringify({ about: "Cakes", kind: "stall", profit: "7", place: [2.35, 48.85] }));
  await page.reload();
  await expect(page.getByText("has values that could not be indexed")).toBeVisible();
  await page.getByLabel("Treat invalid values as absent").check();
  await expect(page.getByRole("list", { name: "Chart" })).toContainText("stall");

  await page.getByRole("button", { name: "Drop the index" }).click();
  await page.getByLabel("Type shops").fill("shops");
  await page.getByRole("button", { name: "Drop index" }).click();
  await expect(page.getByText("This keyspace has no index")).toBeVisible();
});

test("an index that is being built is no failure", async ({ page, node }) => {
  const keyspace = "query-building";
  await node.call("Keyspaces/Create", { name: keyspace });
  await node.put("a", "word", { keyspace });
  await node.call("Indexes/Create", { index: { name: "all", fields: [{ type: "TEXT", path: "$" }] } }, { keyspace });
  const json = { code: 14, message: "concordkv: the index is not ready: in shard 1, it is being built" };
  await page.route("**/indexes/search", (route) => route.fulfill({ status: 503, json }));
  await page.goto(node.page(`query?keyspace=${keyspace}`));
  await expect(page.getByText("The results appear when the index is ready")).toBeVisible();
  await expect(page.getByRole("main")).not.toContainText(/UNAVAILABLE|concordkv:/i);
  await page.unrouteAll();
  await expect(page.getByText("1 of 1 matching key")).toBeVisible();
});
