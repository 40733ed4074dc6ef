// `make screenshots`: takes the pictures of the documents from `concord demo`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { CHECKOUT, ENVIRONMENT, expect, freePorts, type Page, test } from "./harness";

/** The time in which the load of the demo fills the charts. */
const LOAD_MILLIS = 120_000;

async function save(page: Page, name: string, colorScheme: "light" | "dark"): Promise<void> {
  await page.emulateMedia({ colorScheme });
  await page.mouse.move(0, 0);
  await expect(page.getByRole("status", { name: "Loading" })).toHaveCount(0);
  await page.screenshot({ path: join(CHECKOUT, `docs/images/console-${name}.png`) });
}

test("the pictures of the documents", async ({ page }) => {
  test.setTimeout(LOAD_MILLIS + 300_000);
  const port = await freePorts(6);
  const flags = [`--client-port-base=${port}`, `--peer-port-base=${port + 3}`];
  const demo = spawn(join(CHECKOUT, "bin/concord"), ["demo", ...flags], {
    env: ENVIRONMENT,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(demo, "exit");
  let output = "";
  demo.stdout.on("data", (text) => {
    output += text;
  });
  const open = (view: string) => page.goto(`http://127.0.0.1:${port}/console/#/${view}`);
  try {
    await expect.poll(() => output, { timeout: 180_000 }).toContain("Ctrl-C");
    await page.waitForTimeout(LOAD_MILLIS);

    await open("overview");
    await expect(page.getByRole("heading", { name: /^Healthy/ })).toBeVisible();
    await save(page, "overview", "light");

    await open("keys?key=/config/production/checkout/settings.json&tab=history");
    await save(page, "keys", "dark");

    process.kill(Number(/kill -9 (\d+)/.exec(output)?.[1]), "SIGKILL");
    await open("cluster");
    await expect(page.getByRole("banner")).toContainText("is down");
    await save(page, "cluster", "light");
  } finally {
    demo.kill();
    await ended;
  }
});
