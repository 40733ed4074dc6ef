import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { defineConfig } from "@playwright/test";

const chromium = ["chromium", "chromium-browser", "google-chrome"]
  .flatMap((name) => (process.env.PATH ?? "").split(delimiter).map((directory) => join(directory, name)))
  .find((file) => existsSync(file));
if (!chromium) throw new Error("The browser tests need chromium in the PATH. On Debian: apt-get install chromium");

// The time limits are for a loaded machine. A test waits for conditions, so it does not use them up.
export default defineConfig({
  testDir: "src/test/web",
  testMatch: process.env.DOCUMENT_PICTURES ? "pictures.ts" : "*.test.ts",
  outputDir: "target/test-results",
  workers: 1,
  retries: 0,
  forbidOnly: true,
  timeout: 300_000,
  expect: { timeout: 45_000 },
  reporter: "list",
  use: {
    viewport: { width: 1280, height: 800 },
    actionTimeout: 45_000,
    locale: "en-US",
    screenshot: "only-on-failure",
    contextOptions: { reducedMotion: "reduce" },
    launchOptions: {
      executablePath: chromium,
      // No name resolves, so the browser reaches nothing but the servers of the test.
      args: [
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
        "--no-proxy-server",
        "--font-render-hinting=none",
        "--disable-lcd-text",
      ],
    },
  },
});
