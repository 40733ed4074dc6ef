// The notices between the top bar and the page.
import { ShieldOff, Unplug } from "lucide-static";
import { useEffect } from "react";
import {
  asApiError,
  call,
  DEFAULT_KEYSPACE,
  Observable,
  useKeyspaces,
  useMembers,
  useNow,
  useObserved,
  useQuery,
} from "../api";
import { escapeText, formatAge } from "../formats";
import { href, Icon, registeredPages, useKeyspace } from "../ui";

const openAccess = new Observable<boolean | undefined>(undefined);

/** Whether the selected keyspace admits clients without a user; undefined while that is unknown. */
export function useOpenAccess(): boolean | undefined {
  return useObserved(openAccess);
}

export function OpenAccessNotice({ hidden }: { hidden: boolean }) {
  const selected = useKeyspace();
  const sharded = useKeyspaces()?.find(({ name }) => name === selected)?.partitioning !== undefined;
  const keyspace = sharded ? DEFAULT_KEYSPACE : selected;
  const { data: open } = useQuery([keyspace], async (signal) => {
    try {
      return !(await call("Auth/AuthStatus", {}, { keyspace, signal, anonymous: true })).enabled;
    } catch (error) {
      if (asApiError(error).transient) throw error;
      return false;
    }
  });
  useEffect(() => openAccess.set(open), [open]);
  if (!open || hidden) return null;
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
        <strong role="alert">Member {escapeText(self?.name || location.host)} does not answer.</strong> The data below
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
