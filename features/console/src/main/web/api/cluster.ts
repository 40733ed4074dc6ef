// Facts about the cluster that many pages need. The shell keeps them current.
import type { etcd, v1 } from "proto-schema";
import { formatId } from "../formats";
import type { Query } from "./hooks";
import { Observable, useObserved } from "./observable";

export interface MemberList {
  /** In the order of their names. */
  members: etcd.Member[];
  /** The member that serves this page. */
  self?: etcd.Member;
}

export const knownMembers = new Observable<MemberList>({ members: [] });

/** Undefined if the user may not list them. */
export const knownKeyspaces = new Observable<v1.Keyspace[] | undefined>(undefined);

export function useMembers(): MemberList & { nameOf(id: bigint): string } {
  const list = useObserved(knownMembers);
  return { ...list, nameOf: (id) => list.members.find((member) => member.ID === id)?.name || formatId(id) };
}

export function useKeyspaces(): v1.Keyspace[] | undefined {
  return useObserved(knownKeyspaces);
}

export const knownSession = new Observable<v1.DescribeSessionResponse | undefined>(undefined);

/** The user with roles and ranges, the kind of the selected keyspace, and the member. Undefined until it is known. */
export function useSession(): v1.DescribeSessionResponse | undefined {
  return useObserved(knownSession);
}

export const knownDiagnosis = new Observable<Query<v1.DiagnoseResponse>>({ reload() {} });

/** The verdict and the findings. Only the root of `default` gets them. */
export function useDiagnosis(): Query<v1.DiagnoseResponse> {
  return useObserved(knownDiagnosis);
}
