// The notices between the top bar and the page.
import { CircleX, ShieldOff, Unplug } from "lucide-static";
import { DEFAULT_KEYSPACE, useDiagnosis, useMembers, useNow, useSession } from "../api";
import { escapeText, formatAge } from "../formats";
import { href, Icon, registeredPages } from "../ui";

/** The verdict of a cluster with a serious finding. It explains the errors of the page below it. */
export function CriticalNotice() {
  const { data, error } = useDiagnosis();
  if (error || data?.health !== "CRITICAL") return null;
  return (
    <div className="banner banner-large tone-danger">
      <Icon of={CircleX} />
      <strong className="grow wrap" role="alert">
        {escapeText(data.verdict)}.
      </strong>
      <a className="button button-small" href={href("overview")}>
        Show the remedy
      </a>
    </div>
  );
}

export function MissingKeyspaceNotice({ keyspace, path }: { keyspace: string; path: string }) {
  return (
    <div className="banner banner-large tone-warning">
      <Icon of={CircleX} />
      <strong className="grow wrap" role="alert">
        The keyspace {escapeText(keyspace)} does not exist.
      </strong>
      <a className="button button-small" href={href(path, { keyspace: DEFAULT_KEYSPACE })}>
        Select default
      </a>
    </div>
  );
}

export function OpenAccessNotice() {
  const session = useSession();
  if (!session || session.authentication) return null;
  const keyspace = session.users_of || session.keyspace;
  return (
    <p className="banner tone-neutral">
      <Icon of={ShieldOff} />
      <span>
        <strong>Authentication is off.</strong> Everyone who reaches this address can read and change this keyspace.{" "}
        {registeredPages().some((page) => page.path === "access") && (
          <a href={href("access", { keyspace })}>Set up users</a>
        )}
      </span>
    </p>
  );
}

/** The same view at another member, or undefined if its address is no plain HTTP address. */
function consoleOf(clientUrl: string | undefined): string | undefined {
  const origin = /^https?:\/\/[\w.:[\]-]+/.exec(clientUrl ?? "")?.[0];
  return origin && `${origin}/console/${location.hash}`;
}

export function UnreachableNotice({ since }: { since: number }) {
  const { members, self } = useMembers();
  const now = useNow();
  const others = members.filter((member) => member !== self && !member.isWitness && consoleOf(member.clientURLs[0]));
  return (
    <div className="banner banner-large tone-danger">
      <Icon of={Unplug} />
      <span className="grow">
        <strong role="alert">Member {escapeText(self?.name || location.host)} does not respond.</strong> The data below
        is <span className="number">{formatAge(now - since)}</span> old. The page continues when the member is back.
      </span>
      {others.slice(0, 4).map((member) => (
        <a key={member.ID} className="button button-small" href={consoleOf(member.clientURLs[0])} rel="noreferrer">
          Open on {escapeText(member.name)}
        </a>
      ))}
    </div>
  );
}
