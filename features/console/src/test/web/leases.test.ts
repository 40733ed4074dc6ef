import { utf8 } from "../../main/web/formats";
import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, screenshot, test } from "./harness";

test("a revocation lists the keys first, and passes the lock to the next candidate", async ({ page, node }) => {
  const caller = { keyspace: "leases" };
  await node.call("Keyspaces/Create", { name: caller.keyspace });
  await page.goto(node.page("leases?keyspace=leases"));
  await expect(page.getByText("This keyspace has no leases")).toBeVisible();
  await screenshot(page, "leases-empty");

  const lease = async (ID: bigint, TTL: bigint, pairs: Record<string, string>) => {
    await node.call("Lease/LeaseGrant", { ID, TTL }, caller);
    for (const [key, value] of Object.entries(pairs))
      await node.call("KV/Put", { key: utf8(key), value: utf8(value), lease: ID }, caller);
  };
  // The holder has the higher id: the revision decides the order.
  await lease(0x694d9b5a3c1e02ffn, 3600n, { "/locks/migration/694d9b5a3c1e02ff": "", [HOSTILE]: "" });
  await lease(0x694d9b5a3c1e0204n, 900n, {
    "/locks/migration/694d9b5a3c1e0204": "",
    "/scheduler/694d9b5a3c1e0204": HOSTILE,
  });
  await lease(0x694d9b5a3c1e0211n, 600n, { "/services/web/10.0.0.7:8080": "up" });
  await lease(0x2an, 86_400n, {});
  const leases = page.getByRole("grid", { name: "Leases" });
  await expect(leases.getByRole("row")).toHaveCount(5);
  await expect(leases.getByRole("row", { name: "694d9b5a3c1e02ff" })).toContainText(/1 h.*(5\d min|1 h)/);
  await screenshot(page, "leases");
  await expectAccessible(page);
  await page.getByLabel("Filter by id or key").fill("services");
  await expect(leases.getByRole("row")).toHaveCount(2);

  await page.getByRole("tab", { name: "Locks and elections" }).click();
  const locks = page.getByRole("grid", { name: "Locks and elections" });
  await expect(locks.getByRole("row", { name: "/scheduler" })).toContainText(
    `Election694d9b5a3c1e0204${HOSTILE_SHOWN}0`,
  );
  const lock = locks.getByRole("row", { name: "/locks/migration" });
  await expect(lock).toContainText("Lock694d9b5a3c1e02ffEmpty1");
  await lock.click();
  await expect(page.getByRole("grid", { name: "Queue" })).toContainText("694d9b5a3c1e0204");
  await screenshot(page, "locks");
  await page.getByRole("link", { name: "694d9b5a3c1e02ff", exact: true }).click();
  await page.getByRole("button", { name: "Revoke" }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText("This deletes 2 keys");
  await expect(dialog.getByRole("grid")).toContainText(HOSTILE_SHOWN);
  await screenshot(page, "leases-revoke");
  await expectAccessible(page);
  await dialog.getByRole("button", { name: "Revoke lease" }).click();
  await expect(dialog).toBeHidden();
  await expect(lock).toContainText("Lock694d9b5a3c1e0204Empty0");
  expect(await node.get(HOSTILE, caller)).toBeUndefined();
});
