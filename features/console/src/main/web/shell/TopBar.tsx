import { Check, ChevronsUpDown, CircleUserRound, Database, LogIn, LogOut, Search } from "lucide-static";
import { useRef, useState } from "react";
import { DEFAULT_KEYSPACE, loginFor, loginPrompt, logins, logOut, useKeyspaces, useObserved, useSession } from "../api";
import { Badge, Button, goTo, href, Icon, type PageEntry, TextInput, toast, UserText, useKeyspace } from "../ui";
import { HealthBadge } from "./HealthBadge";

const MAX_LISTED_KEYSPACES = 50;

export function TopBar({ page, onSearch }: { page?: PageEntry; onSearch(): void }) {
  return (
    <div className="top-bar">
      <KeyspacePicker path={page?.path ?? ""} />
      <button type="button" className="top-search" onClick={onSearch}>
        <Icon of={Search} />
        <span className="grow truncate">Find a page, key or action</span>
        <kbd>{/Mac/.test(navigator.platform) ? "⌘ K" : "Ctrl K"}</kbd>
      </button>
      <span className="grow" />
      <HealthBadge />
      <UserMenu />
    </div>
  );
}

/** Lists the keyspaces. A user who may not list them types the name. */
function KeyspacePicker({ path }: { path: string }) {
  const selected = useKeyspace();
  const listed = useKeyspaces();
  const used = useObserved(logins);
  const [typed, setTyped] = useState("");
  const menu = useRef<HTMLDivElement>(null);
  const wanted = typed.trim().toLowerCase();
  const known = listed?.map(({ name }) => name) ?? [...new Set([DEFAULT_KEYSPACE, selected, ...used.keys()])];
  const names = known.filter((name) => name.includes(wanted));
  if (!listed && wanted && !names.includes(wanted)) names.unshift(wanted);
  const close = () => {
    menu.current?.hidePopover();
    setTyped("");
  };
  return (
    <>
      <button type="button" className="button top-keyspace" popoverTarget="keyspace-menu">
        <Icon of={Database} />
        <span className="faint top-label">Keyspace</span> <UserText text={selected} />
        <Icon of={ChevronsUpDown} size={12} />
      </button>
      <div
        ref={menu}
        id="keyspace-menu"
        className="menu menu-left"
        popover="auto"
        onToggle={(event) => event.newState === "open" && menu.current?.querySelector("input")?.focus()}
      >
        <TextInput
          aria-label="Name of a keyspace"
          placeholder="Name of a keyspace"
          value={typed}
          onChange={setTyped}
          onKeyDown={(event) => {
            if (event.key !== "Enter" || names.length === 0) return;
            event.preventDefault();
            goTo(path, { keyspace: names.includes(wanted) ? wanted : names[0] });
            close();
          }}
        />
        {names.slice(0, MAX_LISTED_KEYSPACES).map((name) => (
          <a key={name} className="menu-item" href={href(path, { keyspace: name })} onClick={close}>
            <UserText text={name} />
            {listed?.find((keyspace) => keyspace.name === name)?.partitioning && <Badge>sharded</Badge>}
            <span className="grow" />
            {name === selected && <Icon of={Check} />}
          </a>
        ))}
        {names.length === 0 && <p className="menu-note">No keyspace has this name.</p>}
        {names.length > MAX_LISTED_KEYSPACES && <p className="menu-note">Type to find the others.</p>}
      </div>
    </>
  );
}

function UserMenu() {
  const keyspace = useKeyspace();
  const open = useSession()?.authentication === false;
  useObserved(logins);
  const login = loginFor(keyspace);
  if (!login?.token)
    return (
      !open && (
        <Button icon={LogIn} onClick={() => loginPrompt.set(keyspace)}>
          Log in
        </Button>
      )
    );
  return (
    <>
      <Button variant="ghost" className="top-user" icon={CircleUserRound} popoverTarget="user-menu">
        <span className="visually-hidden">User </span>
        <UserText text={login.user} />
      </Button>
      <div id="user-menu" className="menu menu-right" popover="auto">
        <button type="button" className="menu-item" onClick={() => loginPrompt.set(keyspace)}>
          <Icon of={LogIn} /> Log in as another user
        </button>
        <button type="button" className="menu-item" onClick={endLogins}>
          <Icon of={LogOut} /> Log out
        </button>
      </div>
    </>
  );
}

async function endLogins(): Promise<void> {
  if (!(await logOut()))
    toast("This browser is logged out, but the cluster could not end the token. It expires when unused.", "warning");
}
