import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, logIn, type Page, screenshot, test } from "./harness";

/** Opens a dialog with a button of the page, fills in its fields, and runs its action. */
async function act(page: Page, button: string, action: string, fields: Record<string, string> = {}) {
  await page.getByRole("button", { name: button, exact: true }).click();
  const dialog = page.getByRole("dialog").filter({ has: page.getByRole("button", { name: action, exact: true }) });
  for (const [name, value] of Object.entries(fields))
    await dialog.getByRole("textbox", { name, exact: true }).fill(value);
  await dialog.getByRole("button", { name: action, exact: true }).click();
  await expect(dialog).toBeHidden();
}

const PASSWORD = { Password: "secret", "Repeat the password": "secret" };

test("users and roles are set up step by step, and the check names the role or the missing range", async ({
  page,
  node,
}) => {
  const keyspace = "access";
  await node.call("Keyspaces/Create", { name: keyspace });
  await page.goto(node.page("access?keyspace=access"));
  await expect(page.getByRole("button", { name: "Enable" })).toBeDisabled();
  await screenshot(page, "access-empty");
  await act(page, "Add root", "Add user", PASSWORD);
  await expect(page.getByRole("button", { name: "Grant root" })).toBeEnabled();
  await act(page, "Grant root", "Grant role");
  await expect(page.getByRole("button", { name: "Enable" })).toBeEnabled();

  await page.getByRole("tab", { name: "Roles" }).click();
  await act(page, "Add role", "Add role", { Name: "web-readers" });
  await act(page, "Grant permission", "Grant permission", { Prefix: "/app/web/" });
  await expect(page.getByRole("row", { name: "web-readers" })).toContainText("Readprefix/app/web/");
  await screenshot(page, "access-role");
  await expectAccessible(page);

  await page.getByRole("tab", { name: "Users" }).click();
  await act(page, "Add user", "Add user", { Name: HOSTILE, ...PASSWORD });
  const user = page.getByRole("row", { name: HOSTILE_SHOWN });
  await user.click();
  await act(page, "Grant role", "Grant role");
  await expect(user).toContainText("web-readers");

  await act(page, "Enable", "Enable authentication");
  await logIn(page, "root", "secret");
  await expect(page.getByText("Authentication is on", { exact: true })).toBeVisible();
  await expect(page.getByText("Turn on authentication")).toBeHidden();
  await screenshot(page, "access-user");

  await page.getByRole("button", { name: "Check access" }).click();
  await page.getByRole("textbox", { name: "Key" }).fill("/app/web/a");
  const read = page.getByRole("region", { name: "Read" });
  await expect(read).toContainText(/Permitted.*web-readers/);
  await expect(page.getByRole("region", { name: "Write" })).toContainText("Denied");
  await page.getByRole("combobox", { name: "Keys" }).selectOption("prefix");
  await page.getByRole("textbox", { name: "Prefix" }).fill("/app/");
  await expect(read).toContainText("DeniedNo role coversfrom/app/to/app/web/from/app/web0to/app0");
  await screenshot(page, "access-check");
  await expectAccessible(page);

  await read.getByRole("link", { name: "web-readers" }).click();
  await act(page, "Revoke the permission for /app/web/", "Revoke permission");
  await expect(page.getByRole("row", { name: "web-readers" })).toContainText("No permission");

  await page.evaluate(() => sessionStorage.clear());
  await page.reload();
  await logIn(page, HOSTILE, "secret");
  await expect(page.getByRole("region", { name: "Your roles" })).toContainText("web-readers");
  await expect(page.getByRole("tab")).toHaveCount(0);
});
