import { utf8 } from "../../main/web/formats";
import { expect, expectAccessible, HOSTILE, screenshot, test } from "./harness";

test("the largest folder comes first, and a click opens it", async ({ page, node }) => {
  const caller = { keyspace: "usage" };
  await node.call("Keyspaces/Create", { name: caller.keyspace });
  await page.goto(node.page("usage?keyspace=usage"));
  await expect(page.getByText("There are no folders here")).toBeVisible();

  const put = (key: string, bytes: number) =>
    node.call("KV/Put", { key: utf8(key), value: new Uint8Array(bytes) }, caller);
  for (const name of ["a/web", "a/db", "b/web", "b/web"]) await put(`/registry/pods/${name}`, 4096);
  await put("/registry/leases/a/node", 500);
  await put(`/registry/${HOSTILE}/a`, 1);
  await page.getByRole("button", { name: "Scan" }).click();
  const rows = page.getByRole("grid", { name: "Folders" }).getByRole("row");
  await rows.filter({ hasText: "/registry/" }).click();
  await expect(rows).toHaveCount(4);
  await expect(rows.nth(1)).toContainText("/registry/pods/312.1 KiB4.02 KiB");
  await expect(rows.nth(3)).toContainText("<img src=x onerror=alert(1)>/");
  await screenshot(page, "usage");
  await expectAccessible(page);

  await page.getByLabel("Prefix").fill("/registry/pods/");
  await page.getByLabel("Prefix").press("Enter");
  await expect(rows).toHaveCount(3);
  await page.getByRole("button", { name: "Up", exact: true }).click();
  await expect(page.getByLabel("Prefix")).toHaveValue("/registry/");
});

test("a folder in several shards is one row", async ({ page, node }) => {
  const caller = { keyspace: "usage-wide" };
  await node.concord("keyspace", "create", caller.keyspace, "--shards=3");
  for (let i = 0; i < 30; i++) await node.call("KV/Put", { key: utf8(`f${i % 2}/${i + 10}`) }, caller);
  await page.goto(node.page("usage?keyspace=usage-wide"));
  const rows = page.getByRole("grid", { name: "Folders" }).getByRole("row");
  await expect(rows).toContainText(["Folder", "f0/1575 B0 B", "f1/1575 B0 B"]);
  await expect(rows).toHaveCount(3);
  await expect(page.getByText("in several shards")).toBeVisible();
});
