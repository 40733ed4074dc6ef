import { readFileSync } from "node:fs";
import { concatBytes, decodeUtf8, prefixRange, utf8 } from "../../main/web/formats";
import {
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

class KeysPage {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  get editor() {
    return this.page.getByRole("textbox", { name: "Value" });
  }

  get dialog() {
    return this.page.getByRole("dialog");
  }

  row(name: string | RegExp) {
    return this.page.getByRole("treeitem").filter({ hasText: name });
  }

  click(name: string) {
    return this.page.getByRole("button", { name, exact: true }).click();
  }

  async append(text: string) {
    await this.editor.press("Control+End");
    await this.page.keyboard.insertText(text);
  }

  /** Presses the button of the dialog, and waits until it closes. */
  async confirm(name: string) {
    await this.dialog.getByRole("button", { name, exact: true }).click();
    await expect(this.dialog).toBeHidden();
  }

  async save() {
    await this.click("Save");
    await this.confirm("Save");
  }
}

async function putAll(node: Server, keys: string[]) {
  const batches = Array.from({ length: Math.ceil(keys.length / 128) }, (_, at) => keys.slice(at * 128, at * 128 + 128));
  await Promise.all(
    batches.map((batch) =>
      node.call("KV/Txn", { success: batch.map((key) => ({ request_put: { key: utf8(key), value: utf8("v") } })) }),
    ),
  );
}

const textOf = async (node: Server, key: string, keyspace?: string) =>
  decodeUtf8((await node.get(key, { keyspace }))?.value ?? utf8("(none)"));

test("a long tree has exact counts, reaches its last row, and follows changes", async ({ page, node }) => {
  const keys = new KeysPage(page);
  const numbers = Array.from({ length: 1500 }, (_, at) => 1000 + at);
  await putAll(node, [
    ...numbers.flatMap((at) => [`many/flat/${at}`, `many/nested/${at}/a`, `many/nested/${at}/b`]),
    "many/z/last",
  ]);
  await page.goto(node.page("keys?prefix=many/"));
  await expect(page.getByRole("treeitem")).toHaveText(["many/4,501", "flat/1,500", "nested/3,000", "z/1"]);

  await keys.row("nested/").click();
  await expect(keys.row("1000/")).toHaveText("1000/2");
  await page.getByRole("tree").evaluate((tree) => tree.scrollTo(0, tree.scrollHeight));
  await expect(keys.row("z/")).toBeInViewport();
  await expect(keys.row("2499/")).toBeInViewport();

  await page.goto(node.page("keys?prefix=many/&key=many/nested/1777/b"));
  await page.mouse.move(0, 0);
  const selected = page.getByRole("treeitem", { selected: true });
  await expect(selected).toHaveText("b1 B");
  await expect(selected).toBeInViewport();
  await expect(keys.row("1775/")).toHaveCount(1);
  await node.call("KV/DeleteRange", prefixRange(utf8("many/nested/1775/")));
  // The pause between two refreshes is 20 times their duration.
  await expect(keys.row("1775/")).toHaveCount(0, { timeout: 180_000 });
  await expect(page.getByRole("treeitem", { expanded: true })).toHaveText(["1777/2"]);

  await keys.click("List");
  await expect(selected).toHaveText("many/nested/1777/b1 B");
  await page.getByRole("tree").press("End");
  await expect(keys.row("many/z/last")).toBeInViewport();

  await page.goto(node.page("keys?prefix=many/&folder=many/flat/"));
  await expect(page.getByText("the first 500 of 1,500 keys")).toBeVisible();
  await screenshot(page, "keys-folder");
  await keys.click("Delete");
  await keys.dialog.getByLabel("Type 1500 to confirm").fill("1500");
  await screenshot(page, "keys-delete");
  await keys.confirm("Delete 1,500 keys");
  await expect(keys.row("many/")).toHaveText("many/2,999");
});

test("the keyboard alone finds, edits and restores a key, and the lease stays", async ({ page, node }) => {
  const keys = new KeysPage(page);
  const original = '{"name":"checkout","id":12345678901234567890,"limits":{"cpu":2,"burst":true}}\n';
  const { ID } = await node.call("Lease/LeaseGrant", { TTL: 3600n });
  await node.call("KV/Put", { key: utf8("board/app/config"), value: utf8(original), lease: ID });
  await node.put("board/other", "x");
  await node.put("boarding", "without the prefix");
  const tabTo = async (target: ReturnType<Page["locator"]>) => {
    await expect(target).toBeVisible();
    for (let presses = 0; presses < 80 && !(await target.evaluate((element) => element.matches(":focus"))); presses++)
      await page.keyboard.press("Tab");
    await expect(target).toBeFocused();
  };
  const press = async (...names: string[]) => {
    for (const name of names) await page.keyboard.press(name);
  };
  await page.goto(node.page("keys"));
  await expect(page.getByLabel("Prefix")).toBeVisible();
  await press("/");
  await page.keyboard.type("board/");
  await expect(page.getByRole("treeitem")).toHaveText(["board/2", "app/1", "other1 B"]);
  await press("Enter", "ArrowDown", "ArrowRight");
  await expect(keys.row("config")).toBeVisible();
  await press("ArrowDown", "Enter");

  await tabTo(keys.editor);
  await press("ArrowDown", "End", "ArrowLeft", "ArrowLeft", "2");
  await screenshot(page, "keys-value");
  await expectAccessible(page);
  await press("Control+s");
  await expect(keys.dialog.getByRole("insertion")).toHaveText('"name": "checkout2",');
  await screenshot(page, "keys-save");
  await press("Enter");
  await expect(keys.dialog).toBeHidden();
  expect(await textOf(node, "board/app/config")).toBe(original.replace("checkout", "checkout2"));

  await press("Control+k");
  await page.keyboard.type("board/app/c");
  await expect(page.getByRole("option", { name: "board/app/config" })).toBeVisible();
  await press("Enter");
  await tabTo(page.getByRole("tab", { name: "Value" }));
  await press("ArrowRight");
  await expect(page.getByRole("deletion")).toHaveText('"name": "checkout",');
  await expect(page.getByRole("row", { name: "Changed" })).toContainText("current");
  await screenshot(page, "keys-history");
  await expectAccessible(page);
  await tabTo(page.getByRole("grid", { name: "Versions" }));
  await press("End", "Enter");
  const restore = page.getByRole("button", { name: "Restore" });
  await expect(restore).toBeEnabled();
  await tabTo(restore);
  await press("Enter");
  await expect(keys.dialog).toContainText("The key keeps its lease.");
  await press("Enter");
  await expect(keys.dialog).toBeHidden();
  expect(await node.get("board/app/config")).toMatchObject({ value: utf8(original), lease: ID, version: 3n });
});

test("the second of two tabs sees the conflict and loses nothing", async ({ page, context, node }) => {
  const { header } = await node.put("tabs/k", "one\r\ntwo\r\n");
  const [first, second] = [new KeysPage(await context.newPage()), new KeysPage(page)];
  for (const [tab, text] of [
    [first, "first"],
    [second, "second"],
  ] as const) {
    await tab.page.goto(node.page("keys?key=tabs/k"));
    await tab.append(text);
  }
  await first.page.bringToFront();
  await first.save();
  // Chromium draws few frames for a tab in the background, and each click waits for two.
  await first.page.close();
  await second.click("Save");
  await second.dialog.getByRole("button", { name: "Save", exact: true }).click();
  await expect(second.dialog.getByLabel("The other change").getByRole("insertion")).toHaveText("first");
  await screenshot(page, "keys-conflict");
  await expectAccessible(page);
  await second.confirm("Keep my draft");
  expect(await textOf(node, "tabs/k")).toBe("one\r\ntwo\r\nfirst");
  await expect(second.editor).toContainText("second");
  await second.click("Save");
  await second.dialog.getByRole("button", { name: "Save", exact: true }).click();
  await second.confirm("Overwrite the other change");
  expect(await textOf(node, "tabs/k")).toBe("one\r\ntwo\r\nsecond");

  await expect(page.locator(".key-facts")).toContainText("Version3");
  await second.click("Delete");
  await second.confirm("Delete");
  await expect(page.getByText("This key does not exist")).toBeVisible();
  await second.click("Old revision");
  await second.dialog.getByRole("textbox").fill(String(header?.revision));
  await second.confirm("Show");
  await expect(page.getByRole("treeitem", { selected: true })).toHaveText("k10 B");
  await screenshot(page, "keys-old");
  await second.click("Restore");
  await second.confirm("Restore");
  expect(await textOf(node, "tabs/k")).toBe("one\r\ntwo\r\n");
});

test("hostile keys and values stay text, and survive a link, a save and a file", async ({ page, node }) => {
  const keys = new KeysPage(page);
  const key = concatBytes(utf8(`odd/${HOSTILE}\0#&+ `), Uint8Array.of(0xff));
  const value = `\ufeff${HOSTILE}\r\nmixed\nends\r`;
  await node.put(key, value);
  await page.goto(node.page("keys?prefix=odd/"));
  await keys.row("\\x00#&+ \\xff").click();
  await expect(page.getByRole("heading", { level: 2 })).toHaveText(`odd/${HOSTILE_SHOWN}\\x00#&+ \\xff`);
  await page.reload();
  await expect(keys.editor).toContainText(`\\u{feff}${HOSTILE_SHOWN}\\r`);
  await keys.append("!");
  await keys.save();
  expect((await node.get(key))?.value).toEqual(utf8(`${value}!`));

  await keys.click("Hex");
  await keys.append(" f");
  await expect(page.getByRole("main").getByRole("alert")).toContainText("two hex digits");
  await keys.append("e");
  await screenshot(page, "keys-hex");
  await keys.save();
  const binary = concatBytes(utf8(`${value}!`), Uint8Array.of(0xfe));
  const [file] = await Promise.all([page.waitForEvent("download"), keys.click("Download the value")]);
  expect(new Uint8Array(readFileSync(await file.path()))).toEqual(binary);

  await keys.click("New key");
  await keys.dialog.getByLabel("Key", { exact: true }).fill("odd/copy\\x00");
  await keys.dialog.locator("[type=file]").setInputFiles(await file.path());
  await expect(keys.dialog.getByRole("textbox", { name: "Value" })).toContainText("ef bb bf");
  await screenshot(page, "keys-create");
  await keys.confirm("Create");
  await expect(page.getByRole("treeitem", { selected: true })).toContainText("copy\\x00");
  expect((await node.get("odd/copy\0"))?.value).toEqual(binary);

  await node.put("odd/secret", "k8s\0\x0a\x0c\x0a\x02v1\x12\x06Secret\x12\x09\x12\x07hunter2");
  await page.goto(node.page("keys?key=odd/secret"));
  await keys.click("Show the value");
  await expect(keys.editor).toContainText("2: hunter2");
  await expect(page.locator("main img")).toHaveCount(0);
});

test("an export goes into a sharded keyspace after a preview, where a key can be renamed", async ({ page, node }) => {
  const keys = new KeysPage(page);
  const keyspace = "keys-sharded";
  await node.call("Keyspaces/Create", {
    name: keyspace,
    shards: 3,
    partitioning: {},
    settings: { transactions: true },
  });
  await putAll(
    node,
    Array.from({ length: 20 }, (_, at) => `source/${10 + at}`),
  );
  await page.goto(node.page("keys?folder=source/"));
  await expect(page.getByRole("region", { name: "source/" }).getByText("20 keys")).toBeVisible();
  await keys.click("Export");
  const [file] = await Promise.all([page.waitForEvent("download"), keys.confirm("Export 20 keys")]);

  await page.goto(node.page(`keys?keyspace=${keyspace}`));
  await expect(page.getByText("There are no keys here")).toBeVisible();
  await screenshot(page, "keys-empty");
  await expect(page.getByRole("button", { name: "Old revision" })).toBeDisabled();
  await node.put("copy/10", "mine", { keyspace });
  await node.put("copy/11", "v", { keyspace });
  await keys.click("Import");
  await keys.dialog.locator("[type=file]").setInputFiles(await file.path());
  await keys.dialog.getByLabel("Prefix").fill("copy/");
  await expect(keys.dialog).toContainText("18 new, 1 with another value, 1 equal.");
  await keys.dialog.getByRole("row", { name: "copy/10" }).click();
  await expect(keys.dialog.getByRole("deletion")).toHaveText("mine");
  await screenshot(page, "keys-import");
  await keys.confirm("Write 18 keys");
  await expect(keys.row("copy/")).toHaveText("copy/20");

  await page.goto(node.page(`keys?keyspace=${keyspace}&key=copy/10`));
  await expect(keys.editor).toHaveText("mine");
  await keys.click("Rename");
  await keys.dialog.getByLabel("New name").fill("copy/11");
  await page.keyboard.press("Enter");
  await expect(keys.dialog.getByRole("alert")).toContainText("A key with this name exists.");
  await keys.dialog.getByLabel("New name").fill("moved");
  await keys.confirm("Rename");
  expect([await textOf(node, "moved", keyspace), await textOf(node, "copy/10", keyspace)]).toEqual(["mine", "(none)"]);
});

test("a limited user starts at the ranges of their roles, and gets no other key or count", async ({ page, node }) => {
  const keys = new KeysPage(page);
  const keyspace = "keys-limited";
  await node.call("Keyspaces/Create", { name: keyspace });
  for (const key of ["/team/a/1", "/team/a/2", "/team/foreign/1", "/shared/motd", "/foreign"])
    await node.put(key, "v", { keyspace });
  await node.call("Auth/UserAdd", { name: "ann", password: "secret" }, { keyspace });
  await node.call("Auth/RoleAdd", { name: "team" }, { keyspace });
  await node.call(
    "Auth/RoleGrantPermission",
    { name: "team", perm: { permType: "READWRITE", ...prefixRange(utf8("/team/a/")) } },
    { keyspace },
  );
  await node.call(
    "Auth/RoleGrantPermission",
    { name: "team", perm: { permType: "READ", key: utf8("/shared/motd") } },
    { keyspace },
  );
  await node.call("Auth/UserGrantRole", { user: "ann", role: "team" }, { keyspace });
  await node.enableAuth("secret", keyspace);
  await page.goto(node.page(`keys?keyspace=${keyspace}`));
  await logIn(page, "ann", "secret");

  await expect(page.getByRole("treeitem")).toHaveText(["/shared/motd1 B", "/team/a/2"]);
  await expect(page.getByRole("grid").getByRole("row")).toHaveCount(4);
  await keys.row("motd").click();
  await expect(keys.editor).toHaveAttribute("aria-readonly", "true");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("/te");
  await page.getByRole("option", { name: "/team/a/1" }).click();
  await expect(page.getByRole("heading", { level: 2 })).toHaveText("/team/a/1");
  await keys.append("2");
  await keys.save();
  await page.goto(node.page(`keys?keyspace=${keyspace}&key=/foreign`));
  await expect(page.getByText("No access")).toBeVisible();
  await screenshot(page, "keys-limited");

  await page.goto(node.page(`watch?keyspace=${keyspace}&start=1`));
  await expect(page.getByRole("gridcell", { name: "/shared/motd" })).toBeVisible();
  await page.getByLabel("Range of your roles").selectOption("/team/a/");
  await expect(page.getByRole("gridcell", { name: "/team/" })).toHaveText(["/team/a/1", "/team/a/2", "/team/a/1"]);
});
