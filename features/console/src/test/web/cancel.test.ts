import { prefixRange, utf8 } from "../../main/web/formats";
import { expect, type Page, screenshot, test } from "./harness";

/** Holds back the requests to a path whose body matches, until `release` is called. */
async function hold(page: Page, path: string, body = /./) {
  const released = Promise.withResolvers<void>();
  const arrived = Promise.withResolvers<void>();
  await page.route(`**/v3/kv/${path}`, async (route) => {
    if (body.test(route.request().postData() ?? "")) {
      arrived.resolve();
      await released.promise;
    }
    await route.continue();
  });
  return { arrived: arrived.promise, release: released.resolve };
}

const file = (text: string) => ({ name: "keys.json", mimeType: "application/json", buffer: Buffer.from(text) });
const exportOf = (keys: string[]) => file(JSON.stringify({ kvs: keys.map((key) => ({ key: btoa(key) })) }));

test("a sent change offers no Cancel, and reports its result", async ({ page, node }) => {
  await node.put("sent/a", "1");
  const dialog = page.getByRole("dialog");
  const expectNoWayOut = async () => {
    await expect(dialog.getByRole("button", { name: /Cancel|Close|Stop/ })).toHaveCount(0);
    for (let presses = 0; presses < 3; presses++) await page.keyboard.press("Escape");
    await expect(dialog).toBeVisible();
  };
  await page.goto(node.page("keys?key=sent/a"));
  await page.getByRole("textbox", { name: "Value" }).fill("2");
  const save = await hold(page, "txn");
  await page.getByRole("button", { name: "Save" }).click();
  await dialog.getByRole("button", { name: "Save" }).click();
  await save.arrived;
  await expectNoWayOut();
  save.release();
  await expect(dialog).toBeHidden();

  await page.goto(node.page("keys?folder=sent/"));
  const deletion = await hold(page, "deleterange");
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog.getByRole("button", { name: "Delete 1 key" }).click();
  await deletion.arrived;
  await expectNoWayOut();
  await expect(dialog).toContainText("cannot be cancelled");
  await screenshot(page, "cancel-running");
  deletion.release();
  await expect(page.getByText("Deleted 1 key")).toBeVisible();
});

test("a stopped import says how many keys it wrote, also after leaving the page", async ({ page, node }) => {
  const stored = async () => (await node.call("KV/Range", { ...prefixRange(utf8("stop/")), count_only: true })).count;
  const dialog = page.getByRole("dialog");
  await page.goto(node.page("usage"));
  await page.getByRole("link", { name: "Keys", exact: true }).click();
  await page.getByRole("button", { name: "Import" }).click();
  await dialog.locator("[type=file]").setInputFiles(exportOf(Array.from({ length: 309 }, (_, at) => `stop/${at}`)));
  const first = await hold(page, "txn", /request_put/);
  await dialog.getByRole("button", { name: "Write 309 keys" }).click();
  await first.arrived;
  await dialog.getByRole("button", { name: "Stop" }).click();
  first.release();
  await expect(dialog).toContainText("Stopped. 128 of 309 keys were written");
  await expect(dialog).toContainText("181 new");
  expect(await stored()).toBe(128n);
  await screenshot(page, "cancel-import");

  const second = await hold(page, "txn", /request_put/);
  await dialog.getByRole("button", { name: "Write 181 keys" }).click();
  await second.arrived;
  await page.goBack();
  await expect(page.getByRole("heading", { name: "Usage" })).toBeVisible();
  second.release();
  await expect(page.getByText("Import keys: Stopped. 128 of 181 keys were written")).toBeVisible();
  expect(await stored()).toBe(256n);
});

test("a stopped export saves no file", async ({ page, node }) => {
  await node.put("unsaved/a", "1");
  const dialog = page.getByRole("dialog");
  await page.goto(node.page("keys?folder=unsaved/"));
  await page.getByRole("button", { name: "Export" }).click();
  const read = await hold(page, "range");
  await dialog.getByRole("button", { name: "Export 1 key" }).click();
  await read.arrived;
  await dialog.getByRole("button", { name: "Stop" }).click();
  await expect(dialog).toContainText("Stopped. No file was saved.");
});

test("a bad file replaces the good one before it", async ({ page, node }) => {
  const dialog = page.getByRole("dialog");
  await page.goto(node.page("keys?dialog=import"));
  await dialog.locator("[type=file]").setInputFiles(exportOf(["replaced/a"]));
  await expect(dialog.getByRole("button", { name: "Write 1 key" })).toBeEnabled();
  await dialog.locator("[type=file]").setInputFiles(file("null"));
  await expect(dialog.getByRole("alert")).toBeVisible();
  await expect(dialog.getByRole("button", { name: "Import", exact: true })).toBeDisabled();
});
