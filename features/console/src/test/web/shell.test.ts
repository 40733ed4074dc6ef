import { ALL_RUNNING, expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, logIn, screenshot, test } from "./harness";

test("the keyboard alone changes the keyspace and the theme", async ({ page, node }) => {
  await node.call("Keyspaces/Create", { name: "shell-team" });
  await page.goto(node.page());
  await expect(page.getByRole("banner").getByText("Authentication is off.")).toBeVisible();

  await page.keyboard.press("Control+k");
  await expect(page.getByRole("option", { name: "default" })).toBeVisible();
  await screenshot(page, "palette");
  await expectAccessible(page);
  await page.keyboard.type("shell-te");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("banner").getByRole("button", { name: "Keyspace shell-team" })).toBeVisible();
  await page.goBack();
  await expect(page.getByRole("banner").getByRole("button", { name: "Keyspace default" })).toBeVisible();

  await page.keyboard.press("?");
  await expect(page.getByRole("dialog", { name: "Keyboard shortcuts" })).toContainText("Ctrl K");
  await page.keyboard.press("Escape");
  await expect(page.locator("dialog")).toHaveCount(0);
  await page.keyboard.press("Control+k");
  await page.keyboard.type("light and dark");
  await page.keyboard.press("Enter");
  await page.reload();
  await expect(page.locator("html")).toHaveAttribute("data-theme", "dark");
  await expect(page.getByRole("banner").getByText("Authentication is off.")).toBeVisible();
  await expectAccessible(page);
});

test("a login keeps a token in the tab, and nothing else", async ({ page, context, startNode }) => {
  const node = await startNode();
  const token = await node.enableAuth("secret-of-root");
  await node.call("Auth/UserAdd", { name: HOSTILE, password: "secret-of-user" }, { token });
  await page.goto(node.page());

  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("User").fill("root");
  await dialog.getByLabel("Password").fill("wrong");
  await page.keyboard.press("Enter");
  await expect(dialog.getByRole("alert")).toHaveText("The user or the password is wrong.");
  await screenshot(page, "login");
  await expectAccessible(page);
  await logIn(page, HOSTILE, "secret-of-user");
  await page.reload();
  await expect(page.getByRole("button", { name: `User ${HOSTILE_SHOWN}` })).toBeVisible();
  await expect(page.getByRole("banner").getByText("Authentication is off.")).toBeHidden();
  expect(await context.cookies()).toEqual([]);
  expect(await page.evaluate(() => localStorage.length)).toBe(0);
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toContain("secret");

  // A new password ends the tokens of the user.
  await node.call("Auth/UserChangePassword", { name: HOSTILE, password: "other" }, { token });
  await page.reload();
  await expect(dialog).toContainText("Your login has expired.");
  await logIn(page, "root", "secret-of-root");
  await page.getByRole("button", { name: "User root", exact: true }).click();
  const held: string = await page.evaluate(() => JSON.parse(sessionStorage["concordkv.logins"])[0][1].token);
  await node.call("Auth/UserList", {}, { token: held });
  const ended = page.waitForResponse(/endsession|end_session|end-session/i);
  await page.getByRole("button", { name: "Log out" }).click();
  await ended;
  await expect(node.call("Auth/UserList", {}, { token: held })).rejects.toThrow("invalid auth token");
  await expect(dialog).toBeVisible();
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toContain("token");
});

test("a keyspace with users has its own login, and the others admit the root of default", async ({
  page,
  startNode,
}) => {
  const node = await startNode();
  await node.call("Keyspaces/Create", { name: "team" });
  await node.call("Keyspaces/Create", { name: "closed" });
  await node.call("Keyspaces/Create", { name: "sharded", shards: 2 });
  await node.enableAuth("of-team", "team");
  await node.enableAuth("of-default");
  const choose = async (from: string, to: string) => {
    await page
      .getByRole("banner")
      .getByRole("button", { name: `Keyspace ${from}` })
      .click();
    await page.getByLabel("Name of a keyspace").fill(to);
    await page.keyboard.press("Enter");
  };

  for (const keyspace of ["closed", "sharded"]) {
    await page.goto(node.page(`overview?keyspace=${keyspace}`));
    await logIn(page, "root", "of-default");
    await expect(page.getByRole("heading", { name: ALL_RUNNING })).toBeVisible();
    if (keyspace === "sharded") break;
    await page.getByRole("button", { name: "User root", exact: true }).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await page.goto("about:blank");
  }
  await choose("sharded", "team");
  await expect(page.getByRole("dialog", { name: "Log in" })).toContainText("The keyspace team needs a user.");
  await logIn(page, "root", "of-team");
  await choose("team", "default");
  await page.reload();
  await expect(page.getByRole("heading", { name: ALL_RUNNING })).toBeVisible();
  await expect(page.locator("dialog")).toHaveCount(0);
});
