import { utf8 } from "../../main/web/formats";
import { expect, expectAccessible, screenshot, test } from "./harness";

for (const [size, value] of [
  ["short", '{"a":1}'],
  ["long", JSON.stringify({ a: "x".repeat(80) })],
]) {
  test(`invalid JSON in a ${size} value is kept, and is saved only as text`, async ({ page, node }) => {
    const key = `drafts/${size}`;
    await node.put(key, value);
    const editor = page.getByRole("textbox", { name: "Value" });
    const save = page.getByRole("button", { name: "Save" });
    await page.goto(node.page(`keys?key=${key}`));
    await editor.press("Control+a");
    await editor.press("Backspace");
    await page.keyboard.insertText('{"a":1 "typed":2}');
    await expect(save).toBeDisabled();

    await page.getByRole("tab", { name: "History" }).click();
    await expect(editor).toBeHidden();
    await page.getByRole("tab", { name: "Value" }).click();
    await expect(editor).toHaveText('{"a":1 "typed":2}');
    await expect(page.getByRole("main").getByRole("alert")).toContainText("This is no JSON");
    await expect(save).toBeDisabled();
    await screenshot(page, "drafts-invalid");

    await page.getByRole("button", { name: "Text", exact: true }).click();
    await save.click();
    await page.getByRole("dialog").getByRole("button", { name: "Save" }).click();
    await expect(page.getByRole("dialog")).toBeHidden();
    expect((await node.get(key))?.value).toEqual(utf8('{"a":1 "typed":2}'));
  });
}

test("Escape asks before it discards input, and Back keeps a new key", async ({ page, node }) => {
  const dialog = page.getByRole("dialog");
  const editor = dialog.getByRole("textbox", { name: "Value" });
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  await page.goto(node.page("keyspaces"));
  await press("Create keyspace");
  await page.keyboard.press("Escape");
  await expect(dialog).toBeHidden();
  await press("Create keyspace");
  await dialog.getByLabel("Name").fill("typed");
  for (let presses = 0; presses < 3; presses++) await page.keyboard.press("Escape");
  await expect(dialog.getByLabel("Name")).toBeVisible();
  await press("Discard");

  await page.getByRole("link", { name: "Keys", exact: true }).click();
  await press("New key");
  await dialog.getByLabel("Key", { exact: true }).fill("drafts/new");
  await editor.fill("my work");
  await page.keyboard.press("Escape");
  await expect(dialog.getByRole("alert")).toHaveText("Discard your input?");
  await screenshot(page, "drafts-discard");
  await expectAccessible(page);
  await press("Keep editing");
  await page.goBack();
  await expect(dialog).toBeHidden();
  await page.goForward();
  await expect(editor).toHaveText("my work");
  await press("Create");
  await expect(dialog).toBeHidden();
  expect((await node.get("drafts/new"))?.value).toEqual(utf8("my work"));
  await press("New key");
  await expect(editor).toHaveText("");
});

test("the transaction form stays until it is committed", async ({ page, node }) => {
  const key = page.getByLabel("Key of write 1");
  const leaveAndReturn = async () => {
    await page.getByRole("link", { name: "Keyspaces" }).click();
    await expect(key).toBeHidden();
    await page.goBack();
  };
  await page.goto(node.page("transactions"));
  await key.fill("drafts/transaction");
  await leaveAndReturn();
  await expect(key).toHaveValue("drafts/transaction");
  await page.getByRole("button", { name: "Review and commit" }).click();
  await page.getByRole("button", { name: "Commit", exact: true }).click();
  await expect(page.getByText("All writes have taken effect.")).toBeVisible();
  await leaveAndReturn();
  await expect(key).toHaveValue("");
});
