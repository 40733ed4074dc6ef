// Turns authentication on in steps, and off.
import { Check } from "lucide-static";
import { type ReactNode, useState } from "react";
import { call } from "../../api";
import { escapeText } from "../../formats";
import { ActionDialog, Button, Icon, Notice, Panel, useKeyspace } from "../../ui";
import { type Accounts, ROOT } from "./accounts";
import { Etcdctl } from "./ranges";
import { AddUserDialog, GrantRoleDialog } from "./Users";

function Step({
  number,
  title,
  done,
  action,
  children,
}: {
  number: number;
  title: string;
  done?: boolean;
  action?: ReactNode;
  children: ReactNode;
}) {
  return (
    <li>
      <div className="row">
        <span className={`access-step tone-${done ? "ok" : "neutral"}`}>
          {done ? <Icon of={Check} size={12} /> : number}
        </span>
        <strong>{title}</strong>
      </div>
      <p className="muted grow">{children}</p>
      <div className="access-step-action">{done ? <span className="faint">Done</span> : action}</div>
    </li>
  );
}

export function SetupSteps({ accounts }: { accounts: Accounts }) {
  const keyspace = useKeyspace();
  const [dialog, setDialog] = useState<"user" | "role" | "enable">();
  const close = () => setDialog(undefined);
  const rootRoles = accounts.users.get(ROOT);
  const ready = !!rootRoles?.includes(ROOT);
  const roleless = [...accounts.users].filter(([, roles]) => roles.length === 0).map(([name]) => escapeText(name));
  return (
    <Panel title="Turn on authentication" detail="Permissions hold only after the last step">
      <ol className="access-steps">
        <Step
          number={1}
          title="Add the user root"
          done={!!rootRoles}
          action={
            <Button variant="primary" onClick={() => setDialog("user")}>
              Add root
            </Button>
          }
        >
          The administrator of this keyspace.
        </Step>
        <Step
          number={2}
          title="Give it the role root"
          done={ready}
          action={
            <Button
              variant={rootRoles ? "primary" : "default"}
              disabledReason={!rootRoles && "Add the user root first."}
              onClick={() => setDialog("role")}
            >
              Grant root
            </Button>
          }
        >
          This role may do everything.
        </Step>
        <Step
          number={3}
          title="Enable authentication"
          action={
            <Button
              variant={ready ? "primary" : "default"}
              disabledReason={!ready && "The user root needs the role root first."}
              onClick={() => setDialog("enable")}
            >
              Enable
            </Button>
          }
        >
          First add a user and a role for each client.
        </Step>
      </ol>
      {dialog === "user" && <AddUserDialog root onClose={close} />}
      {dialog === "role" && <GrantRoleDialog user={ROOT} roles={[ROOT]} onClose={close} />}
      {dialog === "enable" && (
        <ActionDialog
          title={`Enable authentication in ${keyspace}`}
          action="Enable authentication"
          run={() => call("Auth/AuthEnable", {})}
          done="Authentication is on."
          onClose={close}
        >
          <p>Each client without a user loses its access at once. This page then asks you to log in.</p>
          {accounts.userNames.length === 1 && (
            <Notice tone="warning">Only root exists. Other clients need users of their own.</Notice>
          )}
          {roleless.length > 0 && (
            <Notice tone="warning" title="Users without a role can use no key:">
              {roleless.slice(0, 10).join(", ")}
            </Notice>
          )}
          <Etcdctl words={["auth", "enable"]} />
        </ActionDialog>
      )}
    </Panel>
  );
}

export function DisableButton() {
  const keyspace = useKeyspace();
  const [open, setOpen] = useState(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>Disable</Button>
      {open && (
        <ActionDialog
          danger
          title={`Disable authentication in ${keyspace}`}
          action="Disable authentication"
          confirmName={keyspace}
          run={() => call("Auth/AuthDisable", {})}
          done="Authentication is off."
          onClose={() => setOpen(false)}
        >
          <p>
            Each client that reaches the cluster may then read and change all keys and users of this keyspace. Users and
            roles stay.
          </p>
          <Etcdctl words={["auth", "disable"]} />
        </ActionDialog>
      )}
    </>
  );
}
