import { expect, expectAccessible, screenshot, test } from "./harness";

test("the page follows a shadow from its start to the switch", async ({ page, startNode }) => {
  const [etcd, node] = await Promise.all([startNode(), startNode()]);
  await etcd.put("a", "1");
  await page.goto(node.page("shadow"));
  await expect(page.getByText("This keyspace has no shadow")).toBeVisible();

  const follower = node.concord("shadow", "start", `--etcd=${etcd.url}`);
  await expect(page.getByText("loaded a snapshot of etcd at revision 2")).toBeVisible({ timeout: 60_000 });
  await expect(page.getByText("the clients use etcd")).toBeVisible();
  await expect(page.getByRole("region", { name: "Both stores" }).first()).toContainText(/\d ms/);
  await expectAccessible(page);
  await screenshot(page, "shadow");

  const switching = node.concord("shadow", "switch", "--yes");
  await expect(page.getByText("etcd can still serve stale reads")).toBeVisible({ timeout: 60_000 });
  await expect(page.getByText("the clients use this keyspace")).toBeVisible();
  await screenshot(page, "shadow-switched");
  await etcd.kill();
  expect(await switching).toContain("The switch is complete");
  await follower;
  await expect(page.getByText("The shadow has a problem")).toBeHidden();
});
