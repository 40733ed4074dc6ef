import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { utf8 } from "../../main/web/formats";
import { formatPeriod, parsePeriod } from "../../main/web/pages/backups/periods";
import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, screenshot, test } from "./harness";
import { CHECKOUT } from "./harness/servers";

test("periods have units", () => {
  expect(["90s", " 1H 30m", "2w", "1.5d"].map((text) => formatPeriod(parsePeriod(text) ?? 0n))).toEqual([
    "90s",
    "90m",
    "14d",
    "36h",
  ]);
  const cases = [
    ...readFileSync(`${CHECKOUT}lib/base/src/test/resources/periods.txt`, "utf8").matchAll(/^"(.*)" (.+)/gm),
  ];
  expect(cases.length).toBeGreaterThan(50);
  for (const [, text = "", millis] of cases) expect(String(parsePeriod(text) ?? "refused"), text).toBe(millis);
});

test("a schedule is created, shows its failure and its backups, restores one, and is ended", async ({
  page,
  startNode,
}, info) => {
  test.slow();
  const target = info.outputPath("target");
  mkdirSync(info.outputDir, { recursive: true });
  writeFileSync(target, "a file in place of the directory");
  const node = await startNode(`--backup-target=nightly=${target}`);
  const dialog = page.getByRole("dialog");
  const panel = page.getByRole("region", { name: "Schedule nightly" });
  const patience = { timeout: 120_000 };
  for (const key of ["shop/1", "shop/2", "shop/3"]) await node.put(key, "saved");
  await page.goto(node.page("backups"));
  await expect(page.getByText("No schedule")).toBeVisible();
  await page.getByRole("button", { name: "Create schedule" }).click();
  await dialog.getByLabel("Keep for").fill("30");
  await expect(dialog.getByRole("alert")).toContainText("Give a period");
  await dialog.getByLabel("Keep for").fill("30 d");
  await expect(dialog).toContainText("older releases cannot open");
  await dialog.getByLabel("Prove a restore every").fill("1w");
  await screenshot(page, "backups-create");
  await dialog.getByRole("button", { name: "Save schedule" }).click();
  await expect(panel.getByRole("alert")).toContainText("cannot be used");

  rmSync(target);
  await expect(panel).toContainText("Up to date", patience);
  await expect(panel).toContainText("kept for 30d");
  await expect(panel).toContainText("3 keys, 1 of 1 shards compared", patience);
  await panel.getByRole("button", { name: "Back up now" }).click();
  await dialog.getByRole("button", { name: "Start backup" }).click();
  await expect(panel.getByRole("button", { name: "Restore" })).toHaveCount(2, patience);
  await expectAccessible(page);
  await screenshot(page, "backups");

  await panel.getByRole("button", { name: "Restore" }).first().click();
  await expect(dialog).toContainText("--keyspace=default --as=default-restored");
  await screenshot(page, "backups-restore");
  // The shown command restores the state of that backup.
  await node.put("shop/1", "later");
  const command = await dialog.locator(".command code").innerText();
  await node.concord(
    ...command
      .slice(command.indexOf("backup restore"))
      .split(" ")
      .map((word) => word.replaceAll("'", "")),
  );
  expect((await node.get("shop/1", { keyspace: "default-restored" }))?.value).toEqual(utf8("saved"));
  await dialog.getByRole("button", { name: "Done" }).click();
  await node.call("Backups/Record", { location: HOSTILE, backup: { id: HOSTILE } });
  await expect(page.getByRole("region", { name: "Last single backup" })).toContainText(HOSTILE_SHOWN);

  await panel.getByRole("button", { name: "End" }).click();
  await dialog.getByLabel("Type nightly to confirm").fill("nightly");
  await dialog.getByRole("button", { name: "End schedule" }).click();
  await expect(panel).toBeHidden();
});
