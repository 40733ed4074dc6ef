import { Plus, Shield, Trash2 } from "lucide-static";
import { useState } from "react";
import { call, type etcd, useCall } from "../../api";
import { escapeText, formatCount } from "../../formats";
import {
  ActionDialog,
  Button,
  Field,
  href,
  Loaded,
  Select,
  SidePanel,
  TextInput,
  UserText,
  useSetParams,
} from "../../ui";
import { AccountTable } from "./AccountTable";
import { type Accounts, ROOT } from "./accounts";
import {
  ACCESS_NAMES,
  Etcdctl,
  PermissionList,
  RangeFields,
  type RangeForm,
  RangeText,
  rangeOf,
  rangeWords,
} from "./ranges";

/** Undefined if the page has not read all users. */
function usersWith(role: string, { users, userNames }: Accounts): string[] | undefined {
  return users.size < userNames.length ? undefined : userNames.filter((name) => users.get(name)?.includes(role));
}

export function RoleTable({ accounts }: { accounts: Accounts }) {
  const summary = (name: string) => {
    const permissions = accounts.roles.get(name);
    if (name === ROOT) return "Everything";
    if (!permissions?.length) return <span className="faint">{permissions ? "No permission" : "Filter to load"}</span>;
    return (
      <>
        <span>{ACCESS_NAMES[permissions[0].permType]}</span>
        <RangeText range={permissions[0]} />
        {permissions.length > 1 && <span className="faint">and {formatCount(permissions.length - 1)} more</span>}
      </>
    );
  };
  return (
    <AccountTable
      title="Role"
      icon={Shield}
      names={accounts.roleNames}
      advice="Add one, give it permissions, and grant it to users."
      columns={[
        { title: "Permissions", grow: 2, cell: summary },
        {
          title: "Users",
          width: 72,
          numeric: true,
          cell: (name) => usersWith(name, accounts)?.length.toString() ?? "",
        },
      ]}
    />
  );
}

export function AddRoleDialog({ onClose }: { onClose(): void }) {
  const [typed, setTyped] = useState("");
  const name = typed.trim();
  const setParams = useSetParams();
  return (
    <ActionDialog
      title="Add a role"
      action="Add role"
      disabledReason={name === "" && "Enter a name."}
      run={() => call("Auth/RoleAdd", { name }).then(() => setParams({ tab: "roles", role: name }, { replace: true }))}
      done={`Added the role ${name}.`}
      onClose={onClose}
    >
      <Field label="Name" hint="Its permissions follow in the next step.">
        <TextInput value={typed} onChange={setTyped} />
      </Field>
      <Etcdctl words={["role", "add", name || "NAME"]} />
    </ActionDialog>
  );
}

type AccessType = etcd.Permission["permType"];

const ACCESS_TYPES = (["READ", "WRITE", "READWRITE"] as const).map((value) => ({ value, label: ACCESS_NAMES[value] }));

function GrantDialog({ role, onClose }: { role: string; onClose(): void }) {
  const [form, setForm] = useState<RangeForm>({ kind: "prefix", key: "", end: "" });
  const [permType, setPermType] = useState<AccessType>("READ");
  const range = rangeOf(form);
  const valid = typeof range === "string" ? undefined : range;
  return (
    <ActionDialog
      title={`Grant a permission to ${role}`}
      action="Grant permission"
      disabledReason={typeof range === "string" && range}
      run={() => call("Auth/RoleGrantPermission", { name: role, perm: { permType, ...valid } })}
      done="Granted the permission."
      onClose={onClose}
    >
      <Field label="Access" hint="It replaces a permission of this role for exactly the same keys.">
        <Select<AccessType> options={ACCESS_TYPES} value={permType} onChange={setPermType} />
      </Field>
      <RangeFields form={form} onChange={setForm} />
      {valid && <Etcdctl words={["role", "grant-permission", role, permType.toLowerCase(), ...rangeWords(valid)]} />}
    </ActionDialog>
  );
}

export function RoleDetails({ name, accounts, onClose }: { name: string; accounts: Accounts; onClose(): void }) {
  const query = useCall("Auth/RoleGet", { role: name });
  const [dialog, setDialog] = useState<"grant" | "delete" | etcd.Permission>();
  const close = () => setDialog(undefined);
  const users = usersWith(name, accounts);
  return (
    <SidePanel
      title={
        <>
          Role <UserText text={name} />
        </>
      }
      onClose={onClose}
      actions={
        query.data && (
          <Button variant="danger" icon={Trash2} onClick={() => setDialog("delete")}>
            Delete
          </Button>
        )
      }
    >
      <Loaded query={query}>
        {({ perm }) => (
          <div className="stack">
            <div className="row">
              <h3 className="grow">Permissions</h3>
              {name !== ROOT && (
                <Button small icon={Plus} onClick={() => setDialog("grant")}>
                  Grant permission
                </Button>
              )}
            </div>
            {name === ROOT ? (
              <p className="muted">All keys, users and maintenance.</p>
            ) : (
              <PermissionList permissions={perm} onRemove={setDialog} />
            )}
            {users && <h3>Users</h3>}
            {users?.length === 0 && <p className="muted">No user has this role. Open a user to grant it.</p>}
            {!!users?.length && (
              <ul className="access-list">
                {users.map((user) => (
                  <li key={user}>
                    <a className="row" href={href("access", { user })}>
                      <UserText text={user} />
                    </a>
                  </li>
                ))}
              </ul>
            )}
          </div>
        )}
      </Loaded>
      {dialog === "grant" && <GrantDialog role={name} onClose={close} />}
      {dialog === "delete" && (
        <ActionDialog
          danger
          title={`Delete the role ${name}`}
          action="Delete role"
          run={() => call("Auth/RoleDelete", { role: name }).then(onClose)}
          done={`Deleted the role ${name}.`}
          onClose={close}
        >
          <p className="wrap">
            {users?.length === 0
              ? "No user has this role."
              : `These users lose its permissions: ${users?.map(escapeText).join(", ") ?? "all that have it"}.`}
          </p>
          <Etcdctl words={["role", "delete", name]} />
        </ActionDialog>
      )}
      {typeof dialog === "object" && (
        <ActionDialog
          danger
          title={`Revoke a permission of ${name}`}
          action="Revoke permission"
          run={() => call("Auth/RoleRevokePermission", { role: name, key: dialog.key, range_end: dialog.range_end })}
          done="Revoked the permission."
          onClose={close}
        >
          <PermissionList permissions={[dialog]} />
          <p>It ends for all later requests. Open watches go on.</p>
          <Etcdctl words={["role", "revoke-permission", name, ...rangeWords(dialog)]} />
        </ActionDialog>
      )}
    </SidePanel>
  );
}
