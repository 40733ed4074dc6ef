// The address holds the state of a view: `#/PAGE?keyspace=NAME&...`.
import { useCallback, useMemo } from "react";
import { useLocation, useNavigate } from "react-router";
import { addressParams, DEFAULT_KEYSPACE, selectedKeyspace } from "../api";
import { escapeBytes, parseEscaped } from "../formats";

/** Parameters of an address. Undefined and empty values are left out. */
export type Params = Record<string, string | bigint | Uint8Array | undefined>;

function withParams(search: URLSearchParams, params: Params): string {
  for (const [name, value] of Object.entries(params)) {
    const text = value instanceof Uint8Array ? escapeBytes(value) : value?.toString();
    if (!text || (name === "keyspace" && text === DEFAULT_KEYSPACE)) search.delete(name);
    else search.set(name, text);
  }
  return search.size === 0 ? "" : `?${search.toString().replaceAll("%2F", "/")}`;
}

/** The `href` of a page, in the selected keyspace unless `params` has another: `href("keys", { key })`. */
export function href(page: string, params: Params = {}): string {
  return `#/${page}${withParams(new URLSearchParams(), { keyspace: selectedKeyspace(), ...params })}`;
}

/** Opens a page, as a click on `href(page, params)` does. */
export function goTo(page: string, params: Params = {}): void {
  location.hash = href(page, params);
}

/** Changes several parameters in one step. `replace` adds no entry to the history, as for typed text. */
export function useSetParams(): (params: Params, options?: { replace?: boolean }) => void {
  const navigate = useNavigate();
  return useCallback(
    (params, options) => void navigate({ search: withParams(addressParams(), params) }, options),
    [navigate],
  );
}

/** One parameter of the address as state. */
export function useParam(
  name: string,
  fallback = "",
  options: { replace?: boolean } = {},
): [string, (value: string | undefined) => void] {
  const value = new URLSearchParams(useLocation().search).get(name) ?? fallback;
  const setParams = useSetParams();
  const { replace } = options;
  const set = useCallback(
    (next: string | undefined) => setParams({ [name]: next === fallback ? undefined : next }, { replace }),
    [setParams, name, fallback, replace],
  );
  return [value, set];
}

/** A parameter that holds a key or prefix. */
export function useBytesParam(name: string): [Uint8Array | undefined, (value: Uint8Array | undefined) => void] {
  const [text, setText] = useParam(name);
  const bytes = useMemo(() => (text ? parseEscaped(text) : undefined), [text]);
  return [bytes, useCallback((value) => setText(value && escapeBytes(value)), [setText])];
}

/** The selected keyspace. A change of it mounts the page anew. */
export function useKeyspace(): string {
  return useParam("keyspace")[0] || DEFAULT_KEYSPACE;
}
