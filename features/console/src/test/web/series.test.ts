import { expect, expectAccessible, HOSTILE, screenshot, test } from "./harness";

test("series are drawn, selected and listed, and labels stay text", async ({ page, node }) => {
  await node.call("Series/Create", { name: "rooms" });
  const now = Date.now();
  const times = Array.from({ length: 2000 }, (_, age) => BigInt(now - age * 300_000));
  const series = ["freezer", "hall", HOSTILE].map((room, index) => ({
    name: "temperature",
    labels: { room },
    times,
    values: times.map((_, age) => 20 * index - 20 + 2 * Math.cos(age / 46)),
  }));
  await node.call("Series/Append", { series }, { keyspace: "rooms" });
  await page.goto(node.page("query?tab=series"));
  await page.getByRole("button", { name: "Open rooms" }).click();
  await page.getByLabel("Time span").selectOption("7 days");
  await page.getByLabel("Measure").selectOption("Maximum");
  const chart = page.getByRole("figure", { name: "Maximum in steps of 1h" });
  await expect(chart.getByRole("listitem")).toHaveCount(3);
  await expect(chart.locator("img, script")).toHaveCount(0);
  await screenshot(page, "query-series");
  await expectAccessible(page);

  await page.getByLabel("Selector").fill('temperature{room=~"f.*"}');
  await page.keyboard.press("Enter");
  await expect(chart.getByRole("listitem")).toHaveText(['temperature{room="freezer"}-18']);
  await page.reload();
  await chart.getByRole("button", { name: /as a table/ }).click();
  await expect(chart.getByRole("row").nth(1)).toHaveText(/^\d{4}-\d\d-\d\d .*-18$/);

  await page.getByLabel("Selector").fill("temperature{");
  await page.keyboard.press("Enter");
  await expect(page.getByText(/the selector needs a label/)).toBeVisible();
});
