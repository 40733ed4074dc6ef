import { expect, expectAccessible, screenshot, test } from "./harness";

test("the page follows the shadow of a real etcd from its start to the switch", async ({ page, startNode, etcd }) => {
  const node = await startNode();
  await etcd.put("a", "1");
  await page.goto(node.page("shadow"));
  await expect(page.getByText("This keyspace has no shadow")).toBeVisible();

  const follower = node.concord("shadow", "start", `--etcd=${etcd.url}`);
  await expect(page.getByText("loaded a snapshot of etcd at revision 2")).toBeVisible({ timeout: 60_000 });
  await expect(page.getByText("the clients use etcd")).toBeVisible();
  await expect(page.getByRole("region", { name: "Both stores" }).first()).toContainText(/\d ms/);
  for (const key of ["b", "c"]) await etcd.put(key, "from etcd");
  const rows = page.getByRole("grid", { name: "Both stores" }).getByRole("row");
  await expect(rows.nth(1)).toContainText(new RegExp(`etcd 3\\.\\d+\\.\\d+ at .*${new URL(etcd.url).port}`));
  for (const row of [1, 2]) await expect(rows.nth(row).getByRole("gridcell").nth(1)).toHaveText("4");
  await expectAccessible(page);
  await screenshot(page, "shadow");

  const switching = node.concord("shadow", "switch", "--yes");
  await expect(page.getByText("etcd can still serve stale reads")).toBeVisible({ timeout: 60_000 });
  await expect(page.getByText("the clients use this keyspace")).toBeVisible();
  await screenshot(page, "shadow-switched");
  await etcd.remove();
  expect(await switching).toContain("The switch is complete");
  await follower;
  await expect(page.getByText("The shadow has a problem")).toBeHidden();
  await page.goto(node.page("keys?key=c"));
  await expect(page.getByRole("textbox", { name: "Value" })).toHaveText("from etcd");
});

test("the page shows warnings and lost changes as text", async ({ page, startNode }) => {
  const node = await startNode();
  const loss = "the old etcd has accepted changes after the switch, from revision 3 to 22 <b>";
  const warning = "the member <i>m2</i> is unreachable";
  const report = { phase: "SWITCHED", warnings: [warning], losses: [{ text: loss }] };
  await page.route(/shadows?\/status/i, (route) => route.fulfill({ json: { version: "1", report } }));
  await page.goto(node.page("shadow"));
  await expect(page.getByRole("region", { name: "Lost changes" }).first()).toContainText(loss);
  await expect(page.getByText(warning)).toBeVisible();
  await expectAccessible(page);
  await screenshot(page, "shadow-loss");
});
