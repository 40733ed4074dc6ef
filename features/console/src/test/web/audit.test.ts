import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, logIn, screenshot, test } from "./harness";

test("without an audit log, the page names the setting", async ({ page, node }) => {
  await page.goto(node.page("audit"));
  await expect(page.getByText("No member writes an audit log")).toBeVisible();
  await screenshot(page, "audit-off");
});

test("the filters find a denial, and the hash check finds a changed line", async ({ page, startNode }) => {
  const node = await startNode("--audit-log-dir=audit");
  const token = await node.enableAuth("secret");
  await node.put("/first", "1", { token });
  await Promise.all(Array.from({ length: 210 }, (_, index) => node.put(`/app/jobs/${index}`, "1", { token })));
  await node.call("Auth/UserAdd", { name: "eve", password: "secret" }, { token });
  const eve = await node.call("Auth/Authenticate", { name: "eve", password: "secret" });
  await expect(node.put(HOSTILE, "1", { token: eve.token })).rejects.toThrow("permission denied");
  const file = join(node.directory, "audit", readdirSync(join(node.directory, "audit"))[0]);
  await expect.poll(() => readFileSync(file, "utf8")).toContain("onerror");

  await page.goto(node.page("audit"));
  await logIn(page, "root", "secret");
  const entries = page.getByRole("grid", { name: "Audit entries" });
  await expect(entries).toHaveAttribute("aria-rowcount", "201");
  await page.getByRole("button", { name: "Check now" }).click();
  await expect(page.getByText("Intact")).toBeVisible();
  await screenshot(page, "audit");
  await expectAccessible(page);
  await page.getByRole("button", { name: "Load older entries" }).click();
  await expect(page.getByText("There are no older ones.")).toBeVisible();

  await page.getByLabel("Key prefix").fill("/first");
  await expect(entries.getByRole("row")).toHaveCount(2);
  await page.getByLabel("From").fill("2200-01-01T00:00");
  await expect(page.getByText("No entry matches")).toBeVisible();

  await page.goto(node.page("audit?user=eve&decision=denied"));
  await expect(entries.getByRole("row")).toHaveCount(2);
  await entries.getByRole("row", { name: "Denied" }).click();
  await page.reload();
  await expect(page.getByRole("complementary", { name: "Entry" }).getByRole("link")).toHaveText(HOSTILE_SHOWN);

  // The same length, and in place: the server appends to this file.
  const text = readFileSync(file, "utf8");
  writeFileSync(file, text.slice(0, text.indexOf("/first") + 6).replace("/first", "/other"), { flag: "r+" });
  await page.getByRole("button", { name: "Check now" }).click();
  await expect(page.getByRole("region", { name: "Hash check" }).getByRole("alert")).toContainText("was changed");
  await screenshot(page, "audit-entry");
  await expectAccessible(page);
});
