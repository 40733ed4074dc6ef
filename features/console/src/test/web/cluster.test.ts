import { expect, expectAccessible, freePort, HOSTILE, HOSTILE_SHOWN, type Page, screenshot, test } from "./harness";

function clusterPage(page: Page) {
  const dialog = page.getByRole("dialog");
  const panel = page.getByRole("complementary");
  return {
    dialog,
    panel,
    card: (name: string) =>
      page.getByRole("region", { name: "Members" }).getByRole("button", { name: new RegExp(`^${name}`) }),
    shard: (keyspace: string) =>
      page.getByRole("grid", { name: "Shards" }).getByRole("row").filter({ hasText: keyspace }),
    open: (action: string) => panel.getByRole("button", { name: action, exact: true }).click(),
    async confirm(action: string) {
      await dialog.getByRole("button", { name: action, exact: true }).click();
      await expect(
        page.getByRole("button", { name: action, exact: true }).and(dialog.getByRole("button")),
      ).toBeHidden();
    },
  };
}

test("labels group the members, and a member shows its settings and charts", async ({ page, cluster }) => {
  const view = clusterPage(page);
  const [first] = cluster.members;
  await page.goto(first.page("cluster"));
  await view.card("n2").click();
  await view.open("Labels");
  await view.dialog.getByLabel("Value of label 1").fill(" east ");
  await view.dialog.getByLabel("Value of label 2").fill(HOSTILE);
  await expectAccessible(page);
  await view.confirm("Save labels");
  const zone = page
    .getByRole("region", { name: "datacenter east" })
    .getByRole("region", { name: `zone ${HOSTILE_SHOWN}` });
  await expect(zone.getByRole("button")).toContainText("n2");
  await expect(page.getByRole("region", { name: "no datacenter" })).toContainText("Its loss stops");
  await expect(view.panel).toContainText(`zone=${HOSTILE_SHOWN}`);
  await expectAccessible(page);
  await screenshot(page, "cluster-member");

  await view.panel.getByRole("tab", { name: "Settings" }).click();
  await view.panel.getByLabel("Find a setting").fill("--bcrypt");
  await expect(view.panel.getByRole("listitem")).toHaveText(["--bcrypt-costflag4"]);
  await view.panel.getByRole("tab", { name: "Charts" }).click();
  await expect(view.panel.getByRole("figure", { name: "Heap" })).toContainText("MiB");

  await view.open("Labels");
  await view.dialog.getByRole("button", { name: "Remove label 1" }).click();
  await view.dialog.getByLabel("Value of label 1").fill("");
  await view.confirm("Save labels");
  await expect(page.getByRole("region", { name: /datacenter|zone/ })).toHaveCount(0);
});

test("replicas move, leaders change, and a member is drained", async ({ page, cluster }) => {
  const view = clusterPage(page);
  const { keyspace } = await cluster.members[0].call("Keyspaces/Create", { name: "moved", settings: { replicas: 2 } });
  const { members } = await cluster.members[0].call("Cluster/MemberList", {});
  const numbers = (placed: boolean) =>
    members
      .filter(({ ID }) => keyspace?.shards[0].placement.includes(ID) === placed)
      .map(({ name }) => Number(name.slice(1)));
  const [from] = numbers(true);
  const [to] = numbers(false);
  const first = cluster.members[from - 1];
  await page.goto(first.page("cluster?filter=moved"));
  const cell = (member: number) =>
    view
      .shard("moved")
      .getByRole("gridcell")
      .nth(2 + member);
  await expect(cell(to)).toHaveText("–");
  await expect(view.shard("moved")).toContainText("Healthy");

  await view.shard("moved").click();
  await view.open("Move a replica");
  await view.dialog.getByLabel("From").selectOption(`n${from}`);
  await screenshot(page, "cluster-move");
  await view.confirm("Move replica");
  await expect(cell(from)).toHaveText("–");
  await expect(view.shard("moved")).toContainText("Healthy");

  // The member of the page has no replica, so it passes the call on. On a loaded machine, that can time out.
  await expect(async () => {
    if (!(await view.dialog.isVisible())) await view.open("Transfer leadership");
    const successor = await view.dialog.getByRole("option").textContent();
    await view.dialog.getByRole("button", { name: "Transfer leadership" }).click();
    await expect(view.dialog).toBeHidden({ timeout: 5000 });
    await expect(cell(Number(successor?.slice(1)))).toHaveText("Leader", { timeout: 5000 });
  }).toPass();
  await expectAccessible(page);

  await view.card(`n${from}`).click();
  await view.open("Drain");
  await view.confirm("Drain");
  await expect(view.card(`n${from}`)).toContainText("Draining");
  await view.open("End the drain");
  await view.confirm("Accept replicas");
  await expect(view.card(`n${from}`)).not.toContainText("Draining");

  await page.getByRole("button", { name: "Balance", exact: true }).click();
  await view.confirm("Balance");
  await expect(page.getByText(/balanced already|begun/)).toBeVisible();
  await first.call("Keyspaces/Drop", { name: "moved" });
});

test("a new member gets its start command, and its removal needs its name", async ({ page, node }) => {
  const view = clusterPage(page);
  const url = `http://127.0.0.1:${await freePort()}`;
  await page.goto(node.page("cluster?action=add"));
  await view.dialog.getByLabel("Name").fill("n2");
  await view.dialog.getByLabel("Peer URL").fill("127.0.0.1");
  await expect(view.dialog.getByRole("alert")).toContainText("scheme");
  await view.dialog.getByLabel("Peer URL").fill(url);
  await screenshot(page, "cluster-add");
  await view.confirm("Add member");
  await expect(view.dialog).toContainText(`n2=${url}`);
  await view.confirm("Done");

  const added =
    (await node.call("Cluster/MemberList", {})).members.find((member) => member.isLearner)?.ID.toString(16) ?? "";
  await expect(view.card(added)).toContainText("Not started");
  await view.card(added).click();
  await view.open("Remove");
  await expect(view.dialog.getByRole("button", { name: "Remove member" })).toBeDisabled();
  await view.dialog.getByRole("textbox").fill(added);
  await view.dialog.getByRole("button", { name: "Remove member" }).click();
  await expect(view.card(added)).toBeHidden();
  expect((await node.call("Cluster/MemberList", {})).members).toHaveLength(1);
});

test("the page names dead members, works without a quorum, and recovers", async ({ page, cluster }) => {
  const view = clusterPage(page);
  const [first, second, third] = cluster.members;
  await page.goto(first.page("cluster"));
  await expect(view.card("n3")).toContainText("Up");
  await third.kill();
  await expect(view.card("n3")).toContainText("Down");
  await expect(view.shard("default")).toContainText("Missing");
  await screenshot(page, "cluster-dead");
  await second.kill();
  await expect(view.shard("default")).toContainText("No quorum");
  await expect(page.getByRole("button", { name: "Add member" })).toHaveAttribute("title", "The cluster has no quorum.");
  await expectAccessible(page);
  await screenshot(page, "cluster-no-quorum");
  await cluster.start();
  await expect(view.shard("default")).toContainText("Healthy");
});
