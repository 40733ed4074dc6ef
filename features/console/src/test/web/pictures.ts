// `make screenshots`: takes the pictures of the documents from `concord demo`. With `DEMO_PORT`, it uses a running one.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { CHECKOUT, ENVIRONMENT, expect, freePorts, type Page, test } from "./harness";

/** The time in which the load of the demo fills the charts, and its start leaves them. */
const LOAD_MILLIS = 320_000;

async function takePictures(page: Page, port: number): Promise<void> {
  const save = async (name: string, view: string, shown: string, colorScheme: "light" | "dark") => {
    await page.emulateMedia({ colorScheme });
    await page.goto(`http://127.0.0.1:${port}/console/#/${view}`);
    await expect(page.getByRole("main")).toContainText(shown);
    await expect(page.getByRole("status", { name: "Loading" })).toHaveCount(0);
    await expect(page.getByRole("banner")).toContainText("Healthy");
    await page.screenshot({ path: join(CHECKOUT, `docs/images/console-${name}.png`) });
  };
  await save("overview", "overview", "Data size", "light");
  await save("keys", "keys?key=/config/production/checkout/settings.json&tab=history", "release", "dark");
  await save("cluster", "cluster", "sessions", "light");
}

test("the pictures of the documents", async ({ page }) => {
  if (process.env.DEMO_PORT) return takePictures(page, Number(process.env.DEMO_PORT));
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
  try {
    await expect.poll(() => output, { timeout: 180_000 }).toContain("Ctrl-C");
    await page.waitForTimeout(LOAD_MILLIS);
    await takePictures(page, port);
  } finally {
    demo.kill();
    await ended;
  }
});
