import { ALL_RUNNING, Cluster, expect, expectAccessible, logIn, screenshot, test } from "./harness";

test("the overview names a dead leader, explains a lost quorum, and recovers", async ({ page, cluster }) => {
  const leader = await cluster.leader();
  const [own, other] = cluster.members.filter((member) => member !== leader);
  await page.goto(own.page("overview"));
  const verdict = page.getByRole("main").getByRole("heading", { level: 2 }).first();
  await expect(verdict).toHaveText(ALL_RUNNING);

  await leader.kill();
  await expect(
    page.getByRole("list", { name: "Members" }).getByRole("link", { name: `${leader.name} down` }),
  ).toBeVisible();
  await expect(verdict).toHaveText(`Degraded: ${leader.name} is down, and the next failure stops the cluster`);
  const finding = page.getByRole("listitem").filter({ has: page.getByText(`${leader.name} is down`, { exact: true }) });
  await expect(async () => {
    const closed = finding.getByRole("button", { expanded: false });
    if (await closed.isVisible()) await closed.click();
    expect(await finding.innerText()).toMatch(/Only if its data is lost.*member replace/s);
  }).toPass();
  await screenshot(page, "overview-degraded");

  await other.kill();
  await expect(verdict).toHaveText(/^Unavailable: no quorum, because n\d and n\d are down/);
  // The console also loads without a quorum.
  await page.reload();
  await expect(page.getByRole("list", { name: "Findings" })).toContainText("Start the missing members");
  await expect(page.getByRole("figure", { name: "Requests a second" })).toBeVisible();
  await screenshot(page, "overview-no-quorum");
  await expectAccessible(page);

  await cluster.start();
  await expect(verdict).toHaveText(ALL_RUNNING);
});

test("a page whose member dies dims its data, links to the others, and recovers", async ({ page, cluster }) => {
  const [own, other] = cluster.members;
  await page.goto(own.page("overview?window=1h"));
  await expect(page.getByRole("figure", { name: "Data size" })).toBeVisible();
  await expect(page.getByRole("navigation")).toContainText("n1");

  await own.kill();
  await expect(page.getByRole("banner")).toContainText("Member n1 does not respond.");
  await expect(page.getByRole("link", { name: "Open on n2" })).toHaveAttribute(
    "href",
    other.page("overview?window=1h"),
  );
  await expect(page.getByRole("main")).toHaveCSS("filter", /grayscale/);
  await expect(page.getByRole("figure", { name: "Data size" })).toBeVisible();
  await screenshot(page, "overview-unreachable");

  await own.start();
  await expect(page.getByRole("banner")).toContainText(ALL_RUNNING);
  await expect(page.getByRole("main")).toHaveCSS("filter", "none");
});

test("without a quorum, a token still shows the findings, and the login says why it fails", async ({ page }) => {
  const pair = await Cluster.of(2);
  try {
    await pair.start();
    const [own, other] = pair.members;
    await own.enableAuth("secret");
    await page.goto(own.page("keyspaces"));
    await logIn(page, "root", "secret");

    await other.kill();
    await expect(page.getByRole("banner").getByRole("alert")).toHaveText("Unavailable: no quorum, because n2 is down.");
    await page.getByRole("button", { name: "User root" }).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await expect(page.getByRole("dialog", { name: "Log in" })).toContainText("A login needs a quorum");

    await other.start();
    await expect(page.getByRole("banner")).toContainText("Available");
    await logIn(page, "root", "secret");
  } finally {
    await pair.remove();
  }
});
