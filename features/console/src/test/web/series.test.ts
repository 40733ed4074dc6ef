import { valuesAt } from "../../main/web/pages/query/gaps";
import { expect, expectAccessible, HOSTILE, screenshot, test } from "./harness";

test("a line crosses the steps between regular points, and has a gap at a missing one", () => {
  const times = Array.from({ length: 12 }, (_, row) => row);
  const shown = (rows: number[]) =>
    valuesAt(times, new Map(rows.map((row) => [row, 1])))
      .map((value) => (value === undefined ? "-" : value === null ? " " : "o"))
      .join("");
  expect(shown([1, 3, 5, 9, 11])).toBe(" o-o-o   o-o");
  expect(shown([0, 1, 3, 4])).toBe("oo oo       ");
  expect(shown([2])).toBe("  o         ");
});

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

  const hourly = {
    name: "hourly",
    times: times.filter((_, age) => age % 12 === 0 && age !== 120),
    values: [] as number[],
  };
  hourly.values = hourly.times.map((_, age) => age % 5);
  await node.call("Series/Append", { series: [hourly] }, { keyspace: "rooms" });
  await page.goto(node.page("query?tab=series&keyspace=rooms&selector=hourly"));
  await page.reload();
  await expect(page.getByRole("img", { name: "Chart of Average in steps of 5m" })).toBeVisible();
  await screenshot(page, "query-hourly");

  await page.getByLabel("Selector").fill("temperature{");
  await page.keyboard.press("Enter");
  await expect(page.getByText(/the selector needs a label/)).toBeVisible();
  await expect(page.getByRole("main")).not.toContainText(/concordkv:/i);
});
