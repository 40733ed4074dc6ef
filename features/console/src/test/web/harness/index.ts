// The fixtures and checks of all browser tests.
import { join } from "node:path";
import { AxeBuilder } from "@axe-core/playwright";
import { test as base, expect, type Page } from "@playwright/test";
import { Etcd } from "./etcd";
import { CHECKOUT, Cluster, type Server } from "./servers";

export type { Page } from "@playwright/test";
export * from "./servers";
export { expect };

/** Markup, a path, a percent sign, quotes and a bidirectional override. */
export const HOSTILE = "<img src=x onerror=alert(1)>/../%2e'\"$(id)\u202e";

/** `HOSTILE` as the console shows it. */
export const HOSTILE_SHOWN = HOSTILE.replace("\u202e", "\\u{202e}");

/** The browser logs each refused call and each lost connection. The pages show these. */
const FAILED_CALL = /^(Failed to load resource|WebSocket connection to)/;

interface TestFixtures {
  /** Three members that all files share. Those that a test has killed run again in the next test. */
  cluster: Cluster;
  /** Starts a single node for this test alone, as for authentication or special flags. */
  startNode(...flags: string[]): Promise<Server>;
  /** A real etcd for this test alone. */
  etcd: Etcd;
}

interface WorkerFixtures {
  /** A single node that all files share. Use your own prefix or keyspace, and leave it running. */
  node: Server;
  sharedCluster: Cluster;
}

function shared<T>(size: number, part: (cluster: Cluster) => T) {
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the names of the needed fixtures from this pattern
  return async ({}, use: (value: T) => Promise<void>) => {
    const cluster = await Cluster.of(size);
    try {
      await cluster.start();
      await use(part(cluster));
    } finally {
      await cluster.remove();
    }
  };
}

export const test = base.extend<TestFixtures, WorkerFixtures>({
  node: [shared(1, (cluster) => cluster.members[0]), { scope: "worker" }],
  sharedCluster: [shared(3, (cluster) => cluster), { scope: "worker" }],
  cluster: async ({ sharedCluster }, use) => {
    await sharedCluster.start();
    await use(sharedCluster);
  },
  // biome-ignore lint/correctness/noEmptyPattern: as above
  startNode: async ({}, use) => {
    const started: Cluster[] = [];
    await use(async (...flags) => {
      const cluster = await Cluster.of(1, flags);
      started.push(cluster);
      await cluster.start();
      return cluster.members[0];
    });
    await Promise.all(started.map((cluster) => cluster.remove()));
  },
  // biome-ignore lint/correctness/noEmptyPattern: as above
  etcd: async ({}, use) => {
    const etcd = await Etcd.start();
    await use(etcd);
    await etcd.remove();
  },
  // A console error, a violation of the policy, an alert or a request to another host fails the test.
  context: async ({ context }, use) => {
    const faults: string[] = [];
    await context.addInitScript(() => {
      document.addEventListener("securitypolicyviolation", (event) =>
        console.error(`violates ${event.violatedDirective}: ${event.blockedURI}`),
      );
    });
    context.on("weberror", (error) => faults.push(error.error().stack ?? error.error().message));
    context.on("console", (message) => {
      if (message.type() === "error" && !FAILED_CALL.test(message.text())) faults.push(message.text());
    });
    context.on("dialog", (dialog) => {
      if (dialog.type() !== "beforeunload") faults.push(`a script opened a dialog: ${dialog.message()}`);
      dialog.accept().catch(() => {});
    });
    context.on("request", (request) => {
      if (!/^(blob:)?http:\/\/(127\.0\.0\.1|localhost):/.test(request.url()))
        faults.push(`request to ${request.url()}`);
    });
    context.on("response", (response) => {
      if (response.status() >= 400 && response.url().includes("/console/"))
        faults.push(`missing file ${response.url()}`);
    });
    await use(context);
    expect(faults, "faults in the browser").toEqual([]);
  },
});

/** Fails if axe has a serious finding by WCAG 2.2 AA. */
export async function expectAccessible(page: Page): Promise<void> {
  const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
  // A poll can change or dim the page while axe reads it. A fault of the page appears in each attempt.
  await expect(async () => {
    const { violations } = await new AxeBuilder({ page })
      .options({ preload: false, resultTypes: ["violations"] })
      .withTags(tags)
      .setLegacyMode()
      .analyze();
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    expect(
      serious.flatMap(({ id, nodes }) =>
        nodes.map((node) => `${id}: ${node.html.slice(0, 200)}\n${node.failureSummary}`),
      ),
    ).toEqual([]);
  }).toPass({ timeout: 90_000 });
}

/** With the variable `SCREENSHOTS=1280,1920`, saves the page at these widths in both themes to `features/console/target/screenshots`. */
export async function screenshot(page: Page, name: string): Promise<void> {
  if (!process.env.SCREENSHOTS) return;
  const size = page.viewportSize();
  for (const width of process.env.SCREENSHOTS.split(",").map(Number)) {
    await page.setViewportSize({ width, height: width > 1600 ? 1080 : 800 });
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
      await page.screenshot({
        path: join(CHECKOUT, `features/console/target/screenshots/${name}-${width}-${colorScheme}.png`),
      });
    }
  }
  if (size) await page.setViewportSize(size);
}

/** Fills in the open login dialog, and waits until it closes. */
export async function logIn(page: Page, user: string, password: string): Promise<void> {
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("User").fill(user);
  await dialog.getByLabel("Password").fill(password);
  await dialog.getByRole("button", { name: "Log in" }).click();
  await expect(dialog).toBeHidden();
}

/** The verdict of a cluster in which all members run. A loaded machine adds warnings, such as a slow disk. */
export const ALL_RUNNING = /Healthy|Needs attention/;
