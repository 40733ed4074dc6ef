import { KeyRound, Plus, ShieldCheck, Trash2, Users, X } from "lucide-static";
import { useState } from "react";
import { call, useCall } from "../../api";
import { escapeText, formatCount } from "../../formats";
import {
  ActionDialog,
  Button,
  Checkbox,
  Field,
  goTo,
  href,
  Loaded,
  Select,
  SidePanel,
  TextInput,
  UserText,
} from "../../ui";
import { AccountTable } from "./AccountTable";
import { type Accounts, ROOT } from "./accounts";
import { Etcdctl, Names, PermissionList } from "./ranges";

export function UserTable({ accounts }: { accounts: Accounts }) {
  const permissions = (roles: string[]) => {
    if (roles.includes(ROOT)) return "Everything";
    return roles.every((role) => accounts.roles.has(role))
      ? formatCount(roles.reduce((sum, role) => sum + (accounts.roles.get(role)?.length ?? 0), 0))
      : "";
  };
  return (
    <AccountTable
      title="User"
      icon={Users}
      names={accounts.userNames}
      advice="Add one for each application and each person."
      columns={[
        {
          title: "Roles",
          grow: 2,
          cell: (name) => (
            <Names
              names={accounts.users.get(name) ?? []}
              none={accounts.users.has(name) ? "No role" : "Filter to load"}
            />
          ),
        },
        {
          title: "Permissions",
          width: 112,
          numeric: true,
          cell: (name) => (accounts.users.has(name) ? permissions(accounts.users.get(name) ?? []) : ""),
        },
      ]}
    />
  );
}

/** Two fields for a new password. `problem` says why it cannot be used yet. */
function useNewPassword() {
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const differs = repeated !== password && "The passwords differ.";
  const fields = (
    <>
      <Field label="Password">
        <TextInput type="password" autoComplete="new-password" value={password} onChange={setPassword} />
      </Field>
      <Field label="Repeat the password" error={!password.startsWith(repeated) && differs}>
        <TextInput type="password" autoComplete="new-password" value={repeated} onChange={setRepeated} />
      </Field>
    </>
  );
  return { password, fields, problem: password === "" ? "Enter a password." : differs };
}

/** With `root`, it adds the user of that name. */
export function AddUserDialog({ root, onClose }: { root?: boolean; onClose(): void }) {
  const [typed, setTyped] = useState("");
  const name = root ? ROOT : typed.trim();
  const [certificate, setCertificate] = useState(false);
  const { password, fields, problem } = useNewPassword();
  return (
    <ActionDialog
      title={root ? "Add the user root" : "Add a user"}
      action="Add user"
      disabledReason={name === "" ? "Enter a name." : !certificate && problem}
      run={() => call("Auth/UserAdd", certificate ? { name, options: { no_password: true } } : { name, password })}
      done={`Added the user ${name}.`}
      onClose={onClose}
    >
      {!root && (
        <Field label="Name" hint="A new user has no role, and so no access to keys.">
          <TextInput value={typed} onChange={setTyped} />
        </Field>
      )}
      {!certificate && fields}
      {!root && (
        <Checkbox
          label="No password: a client certificate with this name proves the user"
          checked={certificate}
          onChange={setCertificate}
        />
      )}
      <Etcdctl words={["user", "add", name || "NAME", ...(certificate ? ["--no-password"] : [])]} />
    </ActionDialog>
  );
}

function PasswordDialog({ name, onClose }: { name: string; onClose(): void }) {
  const { password, fields, problem } = useNewPassword();
  return (
    <ActionDialog
      title={`Change the password of ${name}`}
      action="Change password"
      disabledReason={problem}
      run={() => call("Auth/UserChangePassword", { name, password })}
      done="Changed the password."
      onClose={onClose}
    >
      <p>All tokens of this user end. Its clients need the new password at once.</p>
      {fields}
      <Etcdctl words={["user", "passwd", name]} />
    </ActionDialog>
  );
}

/** `roles` are the choices; there is at least one. */
export function GrantRoleDialog({ user, roles, onClose }: { user: string; roles: string[]; onClose(): void }) {
  const [role, setRole] = useState(roles[0]);
  const query = useCall("Auth/RoleGet", { role }, { enabled: role !== ROOT });
  return (
    <ActionDialog
      title={`Grant a role to ${user}`}
      action="Grant role"
      run={() => call("Auth/UserGrantRole", { user, role })}
      done={`Granted the role ${role}.`}
      onClose={onClose}
    >
      <Field label="Role">
        <Select options={roles.map((value) => ({ value, label: escapeText(value) }))} value={role} onChange={setRole} />
      </Field>
      {role === ROOT ? (
        <p>The user may then read and write all keys, and change all users.</p>
      ) : (
        <Loaded query={query}>{({ perm }) => <PermissionList permissions={perm} />}</Loaded>
      )}
      <Etcdctl words={["user", "grant-role", user, role]} />
    </ActionDialog>
  );
}

export function UserDetails({
  name,
  accounts,
  enabled,
  onClose,
}: {
  name: string;
  accounts: Accounts;
  enabled: boolean;
  onClose(): void;
}) {
  const query = useCall("Auth/UserGet", { name });
  const [dialog, setDialog] = useState<"password" | "grant" | "delete" | { revoke: string }>();
  const close = () => setDialog(undefined);
  const needed = enabled && name === ROOT && "Authentication needs the user root with the role root.";
  const grantable = [...accounts.roleNames.filter((role) => role !== ROOT), ROOT].filter(
    (role) => !query.data?.roles.includes(role),
  );
  const actions = query.data && (
    <>
      <Button icon={ShieldCheck} onClick={() => goTo("access", { tab: "check", of: name })}>
        Check access
      </Button>
      <Button icon={KeyRound} onClick={() => setDialog("password")}>
        Password
      </Button>
      <span className="grow" />
      <Button variant="danger" icon={Trash2} disabledReason={needed} onClick={() => setDialog("delete")}>
        Delete
      </Button>
    </>
  );
  return (
    <SidePanel
      title={
        <>
          User <UserText text={name} />
        </>
      }
      actions={actions}
      onClose={onClose}
    >
      <Loaded query={query}>
        {({ roles }) => (
          <div className="stack">
            <div className="row">
              <h3 className="grow">Roles</h3>
              <Button
                small
                icon={Plus}
                disabledReason={grantable.length === 0 && "The user has all roles."}
                onClick={() => setDialog("grant")}
              >
                Grant role
              </Button>
            </div>
            {roles.length === 0 && <p className="muted">Without a role, this user can read and write no key.</p>}
            {roles.map((role) => (
              <section key={role} className="access-role">
                <div className="row">
                  <span className="grow row">
                    {accounts.roleNames.includes(role) ? (
                      <a className="row" href={href("access", { tab: "roles", role })}>
                        <UserText text={role} />
                      </a>
                    ) : (
                      <UserText text={role} />
                    )}
                  </span>
                  <Button
                    variant="ghost"
                    small
                    icon={X}
                    label={`Revoke the role ${escapeText(role)}`}
                    disabledReason={role === ROOT && needed}
                    onClick={() => setDialog({ revoke: role })}
                  />
                </div>
                {role === ROOT ? (
                  <p className="muted">All keys, users and maintenance.</p>
                ) : (
                  accounts.roles.has(role) && <PermissionList permissions={accounts.roles.get(role) ?? []} />
                )}
              </section>
            ))}
          </div>
        )}
      </Loaded>
      {dialog === "password" && <PasswordDialog name={name} onClose={close} />}
      {dialog === "grant" && <GrantRoleDialog user={name} roles={grantable} onClose={close} />}
      {dialog === "delete" && (
        <ActionDialog
          danger
          title={`Delete the user ${name}`}
          action="Delete user"
          run={() => call("Auth/UserDelete", { name }).then(onClose)}
          done={`Deleted the user ${name}.`}
          onClose={close}
        >
          <p>Its clients lose their access at once. Its roles and all keys stay.</p>
          <Etcdctl words={["user", "delete", name]} />
        </ActionDialog>
      )}
      {typeof dialog === "object" && (
        <ActionDialog
          danger
          title={`Revoke the role ${dialog.revoke}`}
          action="Revoke role"
          run={() => call("Auth/UserRevokeRole", { name, role: dialog.revoke })}
          done="Revoked the role."
          onClose={close}
        >
          <p>
            Later requests of <strong>{escapeText(name)}</strong> lack the permissions of this role. Open watches go on.
          </p>
          <Etcdctl words={["user", "revoke-role", name, dialog.revoke]} />
        </ActionDialog>
      )}
    </SidePanel>
  );
}
