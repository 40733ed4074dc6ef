import { expect, logIn, type Page, screenshot, test } from "./harness";

/** The controls that are cut off, and the parts that scroll sideways. Only tables may do so. */
function overflowing(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    const frames = [...document.querySelectorAll("html, main, dialog, .dialog-body")]
      .filter((frame) => frame.scrollWidth > frame.clientWidth)
      .map((frame) => `${frame.tagName} scrolls`);
    const controls = [...document.querySelectorAll("button, a, input, select, textarea")]
      .filter((control) => {
        const frame = control.closest("dialog, .panel, html") as Element;
        return (
          !control.closest(".table") && control.getBoundingClientRect().right > frame.getBoundingClientRect().right + 1
        );
      })
      .map((control) => control.outerHTML.replace(/<svg.*<\/svg>/s, "").slice(0, 160));
    return [...frames, ...controls];
  });
}

test("each page fits a phone, and the history fits a tablet", async ({ page, startNode }) => {
  const node = await startNode();
  const key = "/shop/orders/2027/a-key-with-a-long-name";
  for (const value of ["1", "2"]) await node.put(key, value);
  await node.call("Lease/LeaseGrant", { TTL: 3600n });
  await node.call("Indexes/Create", { index: { name: "all", fields: [{ type: "TEXT", path: "$" }] } });
  await node.enableAuth("secret");
  await page.setViewportSize({ width: 360, height: 740 });
  await page.goto(node.page("keys"));
  await logIn(page, "root", "secret");
  const links = await page.locator(".sidebar-group a").evaluateAll((all) => all.map((a) => a.getAttribute("href")));
  expect(links.length).toBeGreaterThan(10);
  const details = [`keys?key=${key}`, `keys?key=${key}&tab=history`, "keys?dialog=create", "keyspaces?name=default"];
  for (const [at, view] of [...links.map((link) => String(link).slice(2)), ...details].entries()) {
    await page.goto(node.page(view));
    await expect(page.getByRole("status", { name: "Loading" })).toHaveCount(0);
    await expect.soft.poll(() => overflowing(page), { message: view }).toEqual([]);
    await screenshot(page, `narrow-${at}`);
  }

  await page.setViewportSize({ width: 1024, height: 768 });
  await page.goto(node.page(`keys?key=${key}&tab=history`));
  const revision = page.locator("strong", { hasText: "revision" });
  await expect(page.getByRole("button", { name: "Restore" })).toBeVisible();
  expect(await revision.evaluate((text) => text.scrollWidth <= text.clientWidth && text.clientHeight < 30)).toBe(true);
});
