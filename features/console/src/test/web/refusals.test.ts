import { prefixRange, utf8 } from "../../main/web/formats";
import { expect, expectAccessible, logIn, type Page, type Server, screenshot, test } from "./harness";

/** Fills a keyspace, and logs in as ann, who may read and write /app/, and only write /inbox/. */
async function limitedUser(page: Page, node: Server, keyspace: string, view: string) {
  if (keyspace !== "default") await node.call("Keyspaces/Create", { name: keyspace });
  for (const key of ["/app/1", "/shop/1", "/shop/2"]) await node.put(key, '{"kind":"a"}', { keyspace });
  const index = { name: "shops", prefix: utf8("/shop/"), fields: [{ type: "KEYWORD" as const, path: "kind" }] };
  await node.call("Indexes/Create", { index }, { keyspace });
  await node.call("Auth/UserAdd", { name: "ann", password: "secret" }, { keyspace });
  await node.call("Auth/RoleAdd", { name: "app" }, { keyspace });
  await node.call("Auth/UserGrantRole", { user: "ann", role: "app" }, { keyspace });
  const root = { keyspace, token: await node.enableAuth("secret", keyspace) };
  const grant = (permType: "READ" | "WRITE" | "READWRITE", prefix: string) =>
    node.call("Auth/RoleGrantPermission", { name: "app", perm: { permType, ...prefixRange(utf8(prefix)) } }, root);
  const revoke = (prefix: string) =>
    node.call("Auth/RoleRevokePermission", { role: "app", ...prefixRange(utf8(prefix)) }, root);
  await grant("READWRITE", "/app/");
  await grant("WRITE", "/inbox/");
  await page.goto(node.page(view));
  await logIn(page, "ann", "secret");
  return { grant, revoke };
}

const REFUSAL = "Your roles do not permit reading these keys";

test("a forbidden prefix names the permitted ones, and follows a change of the roles", async ({ page, node }) => {
  const { grant, revoke } = await limitedUser(page, node, "refused-keys", "keys?keyspace=refused-keys&prefix=/shop/");
  const main = page.getByRole("main");
  await expect(main.getByText(REFUSAL)).toHaveCount(2);
  await expect(main).not.toContainText(/No key|no keys|0 keys|Create a key/);
  await screenshot(page, "refused-keys");
  await expectAccessible(page);

  await grant("READ", "/shop/");
  await expect(page.getByRole("treeitem").first()).toHaveText("/shop/2");
  await page.getByRole("button", { name: "Delete" }).click({ force: true });
  await expect(page.getByRole("status").getByText("Your roles do not permit this change.")).toBeVisible();
  await revoke("/shop/");
  await expect(main.getByText(REFUSAL)).toHaveCount(2);

  await main.getByRole("link", { name: "/app/" }).first().click();
  await expect(page.getByRole("treeitem").first()).toHaveText("/app/1");
  await expect(main).not.toContainText("only the keys that your roles permit");
  await page.getByLabel("Prefix").fill("/");
  await expect(main.getByText("only the keys that your roles permit")).toHaveCount(2);
});

test("a dialog shows the permission that a change lacks", async ({ page, node }) => {
  await limitedUser(page, node, "refused-changes", "keys?keyspace=refused-changes&key=/app/1");
  const dialog = page.getByRole("dialog");
  for (const [button, field] of [
    ["New key", "Key"],
    ["Rename", "New name"],
  ]) {
    await page.getByRole("button", { name: button }).click();
    await dialog.getByLabel(field, { exact: true }).fill("/shop/9");
    await expect(dialog.getByText("Your roles do not permit this change.")).toBeVisible();
    await dialog.getByLabel(field, { exact: true }).fill("/inbox/9");
    await expect(dialog.getByText("Your roles lack the read permission.")).toBeVisible();
    await screenshot(page, "refused-change");
    await dialog.getByRole("button", { name: "Cancel" }).click();
  }
  await page.getByRole("button", { name: "Import" }).click();
  const buffer = Buffer.from(JSON.stringify({ kvs: [{ key: btoa("/inbox/1") }] }));
  await dialog.locator("[type=file]").setInputFiles({ name: "inbox.json", mimeType: "application/json", buffer });
  await expect(dialog).toContainText("needs the read permission for /inbox/1");
});

test("no page shows a refusal as missing data", async ({ page, startNode }) => {
  const node = await startNode();
  const { grant } = await limitedUser(page, node, "default", "keys");
  const main = page.getByRole("main");
  const views = {
    overview: "This page is for operators",
    query: "Your roles permit no index",
    "watch?prefix=/shop/": REFUSAL,
    "query?index=shops": "No access",
    "keys?key=/shop/1": "No access",
    ...Object.fromEntries(
      ["leases", "usage", "leases?tab=locks", "transactions", "keyspaces", "cluster", "replication"]
        .concat("shadow", "performance", "watchers", "backups", "watchers?tab=connections", "audit")
        .map((view) => [view, "No access"]),
    ),
  };
  for (const [view, refusal] of Object.entries(views)) {
    await page.goto(node.page(view));
    // One reading, because a page that is still loading has no states yet.
    const states = async () => new Set(await main.locator(".state > strong, .skeleton").allTextContents());
    await expect.poll(states, { message: view }).toEqual(new Set([refusal]));
  }

  await page.goto(node.page("query"));
  await grant("READ", "/shop/1");
  await expect(main).toContainText("1 of 1 matching key");
  await expect(main).toContainText("only the keys that your roles permit");
  await page.goto(node.page("query?index=nosuch"));
  await expect(main).toContainText("The index does not exist");
});
