import { BlockList, isIPv4 } from "node:net";
import { unescape as decode } from "node:querystring";
import type { ChannelOptions } from "@grpc/grpc-js";
import { type Endpoint, isLoopback } from "./endpoints.js";

export interface HttpProxy {
  /** `host:port`. Errors show nothing else. */
  address: string;
  credentials: string;
}

/** Returns the function that selects the proxy of an endpoint. */
export function selectProxies(option: string | undefined): (endpoint: Endpoint) => HttpProxy | undefined {
  const { env } = process;
  if (typeof (option ?? "") !== "string") throw new TypeError("the option proxy must be http://host:port or none");
  const explicit = (option ?? "").trim() || env.CONCORD_PROXY?.trim();
  if (explicit?.toLowerCase() === "none") return () => undefined;
  if (explicit) {
    const proxy = parse(explicit.includes("://") ? explicit : `http://${explicit}`);
    // The text may have a password.
    if (!proxy || /["']/.test(proxy.address))
      throw new TypeError("the option proxy, or else CONCORD_PROXY, must be http://host:port or none");
    return ({ host }) => (host ? proxy : undefined);
  }
  const usual = parse(env.grpc_proxy || env.https_proxy || env.http_proxy || "");
  const exempt = (env.no_grpc_proxy || env.no_proxy || "").toLowerCase().match(/[^,\s]+/g) ?? [];
  return (endpoint) =>
    !endpoint.host || isLoopback(endpoint) || exempt.some((each) => covers(each, endpoint.host)) ? undefined : usual;
}

/** Returns the target of a channel, with its options. gRPC sets the same ones for a proxy of the environment. */
export function route({ host, address }: Endpoint, proxy: HttpProxy | undefined): [string, ChannelOptions] {
  const target = `${host ? "dns" : "unix"}:${address}`;
  const options: ChannelOptions = { "grpc.enable_http_proxy": 0 };
  if (!proxy) return [target, options];
  if (proxy.credentials) options["grpc.http_connect_creds"] = proxy.credentials;
  return [
    `dns:${proxy.address}`,
    { ...options, "grpc.http_connect_target": target, "grpc.default_authority": address },
  ];
}

function parse(text: string): HttpProxy | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, hostname, port, username, password, pathname, search, hash } = new URL(text);
  // With a slash in its password, a URL has another host than it seems.
  if (protocol !== "http:" || (pathname + search + hash).includes("@")) return undefined;
  return { address: `${hostname}:${port || 80}`, credentials: username && decode(`${username}:${password}`) };
}

/** An entry of `no_proxy` is `*`, the end of a host name, or an IPv4 network. */
function covers(entry: string, host: string): boolean {
  const [, network = "", bits] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (!isIPv4(network) || Number(bits) > 32) return entry === "*" || host.endsWith(entry);
  const list = new BlockList();
  list.addSubnet(network, Number(bits));
  return list.check(host);
}
