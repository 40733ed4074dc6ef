import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { concatBytes, decodeUtf8, NO_BYTES, utf8 } from "../../main/web/formats";
import {
  CHECKOUT,
  ENVIRONMENT,
  expect,
  expectAccessible,
  HOSTILE,
  HOSTILE_SHOWN,
  logIn,
  type Page,
  type Server,
  screenshot,
  test,
} from "./harness";

const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });
const text = async (node: Server, key: string | Uint8Array, keyspace: string, token?: string) =>
  decodeUtf8((await node.get(key, { keyspace, token }))?.value ?? NO_BYTES);

async function fill(page: Page, line: string, keyspace: string, key: string, value: string) {
  await page.getByRole("combobox", { name: `Keyspace of ${line}` }).selectOption(keyspace);
  await field(page, `Key of ${line}`).fill(key);
  await field(page, `Value of ${line}`).fill(value);
}

async function review(page: Page) {
  await page.getByRole("button", { name: "Review and commit" }).click();
  return page.getByRole("dialog");
}

async function commit(page: Page) {
  await page.getByRole("dialog").getByRole("button", { name: "Commit", exact: true }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
}

test("a transaction with locks is listed with its keys as text", async ({ page, node }) => {
  await node.call("Keyspaces/Create", { name: "page-locks", settings: { transactions: true } });
  await page.goto(node.page("transactions"));
  const row = page.getByRole("row", { name: "page-locks" }).first();
  const details = page.getByRole("complementary").last();
  // A lock ends after 5 s, so a slow machine needs another one.
  await expect(async () => {
    await node.call("Store/Lock", { ranges: [{ keyspace: "page-locks", key: utf8(HOSTILE) }], priority: "HIGH" });
    await row.click({ timeout: 4000 });
  }).toPass();
  await expect(details.getByRole("link", { name: HOSTILE_SHOWN })).toHaveAttribute(
    "href",
    /^#\/keys\?keyspace=page-locks&key=/,
  );
  await expect(details).toContainText("High");
  await expectAccessible(page);
});

test("the form commits in one keyspace, names a false comparison, and shows the equal command", async ({
  page,
  node,
}) => {
  await node.put("page-txn/old/1", "");
  await node.put("page-txn/old/2", "");
  await page.goto(node.page("transactions"));
  await page.getByRole("button", { name: "Add a comparison" }).click();
  await field(page, "Target of comparison 1").selectOption("VERSION");
  await fill(page, "comparison 1", "default", "page-txn/old/1", "1");
  await page.getByRole("button", { name: "Add a comparison" }).click();
  await fill(page, "comparison 2", "default", "page-txn/state", "ready");
  await fill(page, "write 1", "default", "page-txn/\\xff", `-${HOSTILE}\n\\n`);
  await page.getByRole("button", { name: "Add a write" }).click();
  await field(page, "Kind of write 2").selectOption("deletePrefix");
  await field(page, "Key of write 2").fill("page-txn/old/");
  const dialog = await review(page);
  await expect(dialog).toContainText("Deletes 2 keys");
  await screenshot(page, "transactions-review");
  await expectAccessible(page);
  const command = (await dialog.locator("code").textContent()) ?? "";
  await commit(page);
  await expect(page.getByText("Comparison 2 is false.")).toBeVisible();
  await screenshot(page, "transactions-form");
  expect(await node.get("page-txn/old/2")).toBeDefined();

  const key = concatBytes(utf8("page-txn/"), Uint8Array.of(0xff));
  const expectEffect = async () => {
    expect(await text(node, key, "default")).toBe(`-${HOSTILE}\n\\n`);
    expect(await node.get("page-txn/old/1")).toBeUndefined();
  };
  await node.put("page-txn/state", "ready");
  await review(page);
  await commit(page);
  await expect(page.getByText("Committed.")).toBeVisible();
  await expectEffect();

  await node.put("page-txn/old/1", "");
  await node.put(key, "changed");
  const env = {
    ...ENVIRONMENT,
    PATH: `${join(CHECKOUT, "bin")}:${process.env.PATH}`,
    CONCORD_COMMAND_TIMEOUT: "60s",
    CONCORD_DIAL_TIMEOUT: "60s",
  };
  await promisify(execFile)("bash", ["-c", command], { env });
  await expectEffect();
});

test("the form commits over a sharded keyspace and one with its own users", async ({ page, node }) => {
  await node.call("Keyspaces/Create", { name: "page-stock", shards: 2 });
  await node.call("Keyspaces/Create", { name: "page-orders", settings: { transactions: true } });
  const token = await node.enableAuth("secret", "page-orders");
  await page.goto(node.page("transactions?keyspace=page-orders"));
  await logIn(page, "root", "secret");
  await page.goto(node.page("transactions"));
  // The change of the keyspace replaces the form.
  await expect(page.getByRole("banner").getByRole("button", { name: "Keyspace default" })).toBeVisible();
  await fill(page, "write 1", "page-stock", "apples", "4");
  await page.getByRole("button", { name: "Add a write" }).click();
  await fill(page, "write 2", "page-orders", "17", "apples");
  await expect(await review(page)).toContainText("transaction commit");
  await commit(page);
  await expect(page.getByText("Committed.")).toBeVisible();
  expect([await text(node, "apples", "page-stock"), await text(node, "17", "page-orders", token)]).toEqual([
    "4",
    "apples",
  ]);
  for (const name of ["page-stock", "page-orders"]) await node.call("Keyspaces/Drop", { name });
});
