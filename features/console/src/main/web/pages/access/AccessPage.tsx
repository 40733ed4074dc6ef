import { Users } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { escapeText } from "../../formats";
import {
  Badge,
  Empty,
  href,
  Loaded,
  Notice,
  Page,
  Panel,
  registerPage,
  Tabs,
  useKeyspace,
  useParam,
  useSetParams,
} from "../../ui";
import { AccessCheck } from "./AccessCheck";
import { DisableButton, SetupSteps } from "./Authentication";
import { useAccounts } from "./accounts";
import { AddRoleDialog, RoleDetails, RoleTable } from "./Roles";
import { Names, PermissionList } from "./ranges";
import { AddUserDialog, UserDetails, UserTable } from "./Users";
import "./access.css";

function AccessPage() {
  const keyspace = useKeyspace();
  const query = useCall("Inspection/DescribeSession", {});
  const session = query.data;
  const own = session?.users_of === keyspace;
  const actions = session && own && (
    <>
      {session.authentication ? (
        <Badge tone="ok">Authentication is on</Badge>
      ) : (
        <Badge tone="warning">Authentication is off</Badge>
      )}
      {session.authentication && session.root && <DisableButton />}
    </>
  );
  return (
    <Page title="Access" description="A user has roles, and a role may read or write ranges of keys." actions={actions}>
      <Loaded query={query}>{(loaded) => <Content session={loaded} keyspace={keyspace} />}</Loaded>
    </Page>
  );
}

function Content({ session, keyspace }: { session: v1.DescribeSessionResponse; keyspace: string }) {
  if (session.shards > 0) {
    return (
      <Panel>
        <Empty
          icon={Users}
          title="A sharded keyspace has no users of its own"
          action={
            <a href={href("access", { keyspace: session.users_of })}>
              Open the users of {escapeText(session.users_of)}
            </a>
          }
        />
      </Panel>
    );
  }
  if (session.user && !session.root) {
    return (
      <div className="access-sections">
        <Notice>Only a user with the role root can see and change other users.</Notice>
        <Panel title="Your roles">
          <Names names={session.roles} none="You have no role." />
        </Panel>
        <Panel title="Your permissions">
          <PermissionList permissions={session.permissions} />
        </Panel>
      </div>
    );
  }
  // A closed keyspace admits the root of `default` until it has authentication of its own.
  return <Administration enabled={session.authentication && (session.users_of || keyspace) === keyspace} />;
}

function Administration({ enabled }: { enabled: boolean }) {
  const [tab] = useParam("tab", "users");
  const [filter] = useParam("filter");
  const [user] = useParam("user");
  const [role] = useParam("role");
  const [dialog, setDialog] = useParam("dialog", "", { replace: true });
  const setParams = useSetParams();
  const query = useAccounts(filter);
  const close = () => setParams({ user: undefined, role: undefined });
  return (
    <Loaded query={query}>
      {(accounts) => (
        <div className="access-sections">
          {!enabled && <SetupSteps accounts={accounts} />}
          <Tabs
            label="Subject"
            value={tab}
            onChange={(next) =>
              setParams({
                tab: next === "users" ? undefined : next,
                filter: undefined,
                user: undefined,
                role: undefined,
              })
            }
            options={[
              { value: "users", label: "Users", count: accounts.userNames.length },
              { value: "roles", label: "Roles", count: accounts.roleNames.length },
              { value: "check", label: "Check access" },
            ]}
          >
            {tab === "check" ? (
              <AccessCheck users={accounts.userNames} />
            ) : (
              <Panel flush>
                {tab === "roles" ? <RoleTable accounts={accounts} /> : <UserTable accounts={accounts} />}
              </Panel>
            )}
          </Tabs>
          {role ? (
            <RoleDetails key={role} name={role} accounts={accounts} onClose={close} />
          ) : (
            user && <UserDetails key={user} name={user} accounts={accounts} enabled={enabled} onClose={close} />
          )}
          {dialog === "user" && <AddUserDialog onClose={() => setDialog(undefined)} />}
          {dialog === "role" && <AddRoleDialog onClose={() => setDialog(undefined)} />}
        </div>
      )}
    </Loaded>
  );
}

registerPage({
  path: "access",
  title: "Access",
  group: "Security",
  order: 10,
  icon: Users,
  component: AccessPage,
  actions: [
    { title: "Add a user", params: { dialog: "user" } },
    { title: "Add a role", params: { tab: "roles", dialog: "role" } },
    { title: "Check the access of a user", params: { tab: "check" } },
  ],
});
