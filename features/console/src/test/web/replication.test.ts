import { rmSync } from "node:fs";
import { expect, expectAccessible, freePort, Server, screenshot, test } from "./harness";

test("a cluster follows another one, and takes over with and without a loss", async ({ page }) => {
  const url = async () => `http://127.0.0.1:${await freePort()}`;
  const urls = { east: await url(), west: await url() };
  const site = async (name: keyof typeof urls) =>
    new Server(name, urls[name], [
      `--listen-peer-urls=${await url()}`,
      `--peer-cluster=east=${urls.east},west=${urls.west}`,
      `--node-labels=datacenter=${name}`,
    ]);
  const [east, west] = [await site("east"), await site("west")];
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  try {
    await Promise.all([east.start(), west.start()]);
    await east.concord("keyspace", "create", "orders", "--shards=2");
    await east.put("order/1", "copied", { keyspace: "orders" });
    await page.goto(west.page("replication?action=follow"));
    await page.getByLabel("Primary").fill("west");
    await press("Become its standby");
    await expect(page.getByRole("dialog")).toContainText("cannot follow itself");
    await page.getByLabel("Primary").fill("east");
    await press("Become its standby");
    await expect(page.getByText("a failover loses at most this")).toBeVisible();
    await expect(page.getByRole("region", { name: "Datacenters" })).toContainText("default, orders");
    await expectAccessible(page);
    await screenshot(page, "replication");

    await press("Switchover");
    await press("Switch over");
    await expect(page.getByText("accepts writes")).toBeVisible();
    await page.goto(west.page("keys?keyspace=orders&key=order/1"));
    await expect(page.getByRole("textbox", { name: "Value" })).toHaveText("copied");
    await page.goto(east.page("replication"));
    await expect(page.getByText("a failover loses at most this")).toBeVisible();
    await east.kill();
    await west.put("unlucky", "1");
    await west.kill();
    await east.start();
    await press("Failover");
    await page.getByLabel("I have stopped").check();
    await page.getByRole("dialog").getByRole("textbox").fill("west");
    await screenshot(page, "replication-failover");
    await press("Fail over");
    await expect(page.getByText("accepts writes")).toBeVisible();

    await west.start();
    await page.goto(west.page("replication"));
    await expect(page.getByRole("region", { name: "Lost changes" })).toContainText("unlucky");
    await screenshot(page, "replication-fenced");
  } finally {
    for (const server of [east, west]) {
      await server.kill();
      rmSync(server.directory, { recursive: true });
    }
  }
});
