import { parseSize, utf8 } from "../../main/web/formats";
import { expect, expectAccessible, HOSTILE, type Page, type Server, screenshot, test } from "./harness";

const described = async (node: Server, name: string) => (await node.call("Keyspaces/List", { name })).keyspaces[0];
const details = (page: Page) => page.getByRole("complementary").last();

async function confirm(page: Page, action: string) {
  await page.getByRole("dialog").getByRole("button", { name: action }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
}

test("sizes have binary and decimal units", () => {
  expect(["1000", " 1.5 gib ", "512Mi", "2 GB", "0"].map(parseSize)).toEqual([
    1000n,
    3n << 29n,
    512n << 20n,
    2_000_000_000n,
    0n,
  ]);
  for (const text of ["", "-1", "1.5", "1,5 GB", "2 XB", "99999 PiB"]) expect(parseSize(text), text).toBeUndefined();
});

test("a sharded keyspace is created, altered, compacted and dropped", async ({ page, node }) => {
  await page.goto(node.page("keyspaces"));
  await page.getByRole("button", { name: "Create keyspace" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name").fill(HOSTILE);
  await expect(dialog.getByRole("alert")).toContainText("lower-case letters");
  await dialog.getByLabel("Name").fill("page-carts");
  await dialog.getByRole("button", { name: "Sharded" }).click();
  await dialog.getByLabel("Shards", { exact: true }).fill("3");
  await dialog.getByLabel("Shard by").selectOption("PATH");
  await dialog.getByLabel("Quota").fill("30 MiB");
  await expect(dialog).toContainText("keyspace create page-carts --shards=3 --by=hash:2 --quota-bytes=31457280");
  await screenshot(page, "keyspaces-create");
  await expectAccessible(page);
  await confirm(page, "Create keyspace");
  expect(await described(node, "page-carts")).toMatchObject({
    partitioning: { input: "PATH", path_parts: 2 },
    settings: { transactions: true },
  });

  await page.getByRole("row", { name: "page-carts" }).click();
  await expect(details(page).getByRole("row")).toHaveCount(4);
  await details(page).getByRole("button", { name: "Alter" }).click();
  await dialog.getByLabel("Permit transactions").uncheck();
  await confirm(page, "Alter keyspace");
  expect((await described(node, "page-carts")).settings).toMatchObject({
    transactions: false,
    quota_bytes: 30n << 20n,
  });

  const caller = { keyspace: "page-carts" };
  const revision = (await node.put("a", "1", caller)).header?.revision;
  await node.put("a", "2", caller);
  await details(page).getByRole("button", { name: "Compact" }).click();
  await confirm(page, "Delete history");
  await expect(node.call("KV/Range", { key: utf8("a"), revision }, caller)).rejects.toThrow("compacted");

  await details(page).getByRole("button", { name: "Drop" }).click();
  await expect(dialog.getByRole("button", { name: "Drop keyspace" })).toBeDisabled();
  await dialog.getByLabel("Type page-carts").fill("page-carts");
  await confirm(page, "Drop keyspace");
  await expect(page.getByRole("row", { name: "page-carts" })).toBeHidden();
  await expect(described(node, "page-carts")).rejects.toThrow("no keyspace");
});

test("a full keyspace shows its alarm, and accepts writes after a compaction and a larger quota", async ({
  page,
  node,
}) => {
  const caller = { keyspace: "page-full" };
  await node.call("Keyspaces/Create", { name: "page-full", settings: { quota_bytes: 50_000n } });
  await expect.poll(() => node.put("a", "x".repeat(20_000), caller).then(() => "", String)).toContain("space exceeded");

  await page.goto(node.page("keyspaces?name=page-full"));
  await expect(details(page)).toContainText("Alarm NOSPACE");
  await screenshot(page, "keyspaces-alarm");
  await expectAccessible(page);
  await details(page).getByRole("button", { name: "Compact" }).click();
  await expect(page.getByLabel("Oldest revision to keep")).toHaveValue(/\d/);
  await confirm(page, "Delete history");
  await expect(node.call("KV/Range", { key: utf8("a"), revision: 1n }, caller)).rejects.toThrow("compacted");
  await details(page).getByRole("button", { name: "Alter" }).click();
  await page.getByRole("dialog").getByLabel("Quota").fill("1 GiB");
  await confirm(page, "Alter keyspace");
  await details(page).getByRole("button", { name: "Disarm" }).click();
  await confirm(page, "Disarm alarms");
  await expect(details(page)).toContainText("Healthy");
  await node.put("a", "again", caller);
  await node.call("Keyspaces/Drop", { name: "page-full" });
});

test("a dropped keyspace does not stay selected", async ({ page, node }) => {
  const banner = page.getByRole("banner");
  await node.call("Keyspaces/Create", { name: "dropped" });
  await page.goto(node.page("keyspaces?keyspace=dropped&name=dropped"));
  await page.getByRole("button", { name: "Drop", exact: true }).click();
  await page.getByLabel("Type dropped to confirm").fill("dropped");
  await page.getByRole("button", { name: "Drop keyspace" }).click();
  await expect(banner.getByRole("button", { name: "Keyspace default" })).toBeVisible();

  await page.goto(node.page("keys?keyspace=dropped"));
  await expect(banner.getByRole("alert")).toHaveText("The keyspace dropped does not exist.");
  await banner.getByRole("link", { name: "Select default" }).click();
  await expect(banner.getByRole("button", { name: "Keyspace default" })).toBeVisible();
});
