import { prefixRange, utf8 } from "../../main/web/formats";
import { expect, expectAccessible, HOSTILE, HOSTILE_SHOWN, type Page, screenshot, test } from "./harness";

const stat = (page: Page, name: string) => page.locator(".stat", { hasText: name }).getByRole("definition");
const live = (page: Page) => page.getByText("Live", { exact: true });

test("a watch starts at a revision, shows diffs, pauses without a gap, and counts dropped events", async ({
  page,
  node,
}) => {
  const key = `seen/${HOSTILE}`;
  await node.put(key, '{"replicas":2,"image":"web:1"}');
  const { header } = await node.put(key, '{"replicas":3,"image":"web:1"}');
  await page.goto(node.page("watch?prefix=seen/"));
  await expect(live(page)).toBeVisible();
  await screenshot(page, "watch-empty");
  await page.getByLabel("Start at revision").fill(String(header?.revision));
  await page.keyboard.press("Enter");
  await expect(stat(page, "Events")).toHaveText("1");

  await page.getByRole("button", { name: "Pause" }).click();
  await node.put("seen/note", HOSTILE);
  await node.call("KV/DeleteRange", { key: utf8("seen/note") });
  await page.getByRole("button", { name: "Resume" }).click();
  await expect(page.getByRole("row")).toContainText(["Revision", "Deleted", HOSTILE_SHOWN, "Changed"]);
  await screenshot(page, "watch");
  await page.getByLabel("Filter by key or value").fill("REPLICAS");
  await expect(page.getByRole("row")).toHaveCount(2);
  await page.getByRole("row").last().click();
  await expect(page.getByRole("deletion")).toHaveText('"replicas": 2,');
  await screenshot(page, "watch-details");
  await expectAccessible(page);

  const batch = (first: number) =>
    Array.from({ length: 100 }, (_, at) => ({ request_put: { key: utf8(`seen/${first + at}`) } }));
  await Promise.all(Array.from({ length: 25 }, (_, at) => node.call("KV/Txn", { success: batch(100 * at) })));
  await node.call("KV/DeleteRange", prefixRange(utf8("seen/")));
  await expect(stat(page, "Events")).toHaveText("5,004");
  await expect(stat(page, "Dropped")).toHaveText("4");
});

test("a watch misses no event while its member is dead, and a save says that its outcome is unknown", async ({
  page,
  context,
  cluster,
}) => {
  const leader = await cluster.leader();
  const member = cluster.members.find((each) => each !== leader) ?? leader;
  await page.goto(member.page("watch?prefix=gap/"));
  await expect(live(page)).toBeVisible();
  await leader.put("gap/before", "v");
  await expect(stat(page, "Events")).toHaveText("1");
  const editor = await context.newPage();
  await editor.goto(member.page("keys?key=gap/before"));
  await editor.getByRole("textbox", { name: "Value" }).fill("edited");
  await editor.getByRole("button", { name: "Save" }).click();
  await expect(editor.getByRole("insertion")).toHaveText("edited");

  await member.kill();
  await editor.keyboard.press("Enter");
  await expect(editor.getByRole("dialog")).toContainText("The outcome is unknown.");
  await expect(page.getByText("The watch will continue behind its last event.")).toBeVisible();
  await screenshot(page, "watch-lost");
  // If the killed member has become the leader meanwhile, the others need an election.
  await leader.start();
  await leader.put("gap/during", "v");
  await member.start();
  await expect(editor.getByRole("dialog")).toContainText("The key is unchanged so far.");
  await editor.keyboard.press("Enter");
  await expect(page.getByRole("gridcell", { name: "gap/" })).toHaveText(["gap/before", "gap/during", "gap/before"]);
});

test("a watch that a compaction has overtaken says so", async ({ page, node }) => {
  const keyspace = "watch-compacted";
  await node.call("Keyspaces/Create", { name: keyspace });
  for (const value of ["a", "b", "c"]) await node.put("k", value, { keyspace });
  await node.call("KV/Compact", { revision: 4n }, { keyspace });
  await page.goto(node.page(`watch?keyspace=${keyspace}&key=k&start=2`));
  await expect(page.getByRole("main").getByRole("alert")).toContainText("A compaction has removed its next events.");
  await page.getByRole("button", { name: "Continue from now" }).click();
  await expect(live(page)).toBeVisible();
  await node.put("k", "d", { keyspace });
  await expect(page.getByRole("row")).toHaveCount(2);
  await expect(page.getByText("The list has a gap.")).toBeVisible();
});
