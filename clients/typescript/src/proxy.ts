import { BlockList, isIP } from "node:net";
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
    !endpoint.host || isLoopback(endpoint) || exempt.some((each) => covers(each, endpoint)) ? undefined : usual;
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

/** An entry of `no_proxy` is `*`, a domain, an address or a network. It may have a port. */
function covers(entry: string, endpoint: Endpoint): boolean {
  const [, place = "", port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (port) return Number(port) === Number(endpoint.address.split(":").at(-1)) && covers(place, endpoint);
  if (entry === "*") return true;
  const { host } = endpoint;
  if (!isIP(host)) return `.${host.replace(/\.$/, "")}`.endsWith(`.${entry.replace(/^[*.]+|\.$/g, "")}`);
  const [family, allBits] = isIP(host) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, network = "", bits = allBits] = /^\[?([^/\]]+)\]?(?:\/(\d+))?$/.exec(entry) ?? [];
  if (isIP(network) !== isIP(host) || Number(bits) > allBits) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(host, family);
}
