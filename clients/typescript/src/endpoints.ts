import { BlockList, isIP } from "node:net";

const DEFAULT_PORT = 2379;
const LOOPBACK = new BlockList();
LOOPBACK.addSubnet("127.0.0.0", 8);
LOOPBACK.addAddress("::1", "ipv6");

export interface Endpoint {
  text: string;
  /** Empty for a Unix socket. */
  host: string;
  /** `host:port`, or the path of the socket. */
  address: string;
  secure: boolean;
}

/** Endpoints without a scheme use TLS if `tls` is set or another one does, so no password leaves in clear text. */
export function parseEndpoints(given: string | readonly string[] | undefined, hasTls: boolean): Endpoint[] {
  const texts = String(given ?? process.env.CONCORD_ENDPOINTS ?? "127.0.0.1").match(/[^,\s]+/g);
  if (!texts) throw new TypeError("there are no endpoints: list the members of the cluster, such as 127.0.0.1:2379");
  const tls = hasTls || texts.some((text) => /^https:/i.test(text));
  return [...new Set(texts)].map((text) => {
    const endpoint = parseEndpoint(text, tls);
    if (endpoint) return endpoint;
    throw new TypeError(`endpoint "${text}" is not of the form host:port, https://host:port or unix://path`);
  });
}

export function parseEndpoint(text: string, tls: boolean): Endpoint | undefined {
  const [, secure, path] = /^unix(s?):\/\/(.+)/i.exec(text) ?? [];
  if (path) return { text, host: "", address: path, secure: Boolean(secure) };
  const [, scheme, host, port = DEFAULT_PORT] =
    /^(?:(https?):\/\/)?([\w.-]+|\[[\w:.%]+\])(?::(\d+))?(?:\/.*)?$/.exec(text.toLowerCase()) ?? [];
  if (!host || Number(port) < 1 || Number(port) > 65535) return undefined;
  return {
    text,
    host: host.replace(/[[\]]/g, ""),
    address: `${host}:${port}`,
    secure: scheme ? scheme === "https" : tls,
  };
}

export function isLoopback({ host }: Endpoint): boolean {
  return /(^|\.)localhost\.?$/.test(host) || LOOPBACK.check(host, isIP(host) === 6 ? "ipv6" : "ipv4");
}
