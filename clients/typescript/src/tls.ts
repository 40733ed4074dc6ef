import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { checkServerIdentity, createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { ChannelCredentials, type ChannelOptions, credentials, type experimental } from "@grpc/grpc-js";
import type { Endpoint } from "./endpoints.js";

/**
 * The options of `node:tls`, and the paths of PEM files. New connections use renewed files. `ca`, `cert` and `key` are
 * contents instead, which never change.
 */
export interface TlsOptions extends SecureContextOptions {
  /** The authorities of the servers. */
  caFile?: string;
  /** The certificate of the client. */
  certFile?: string;
  keyFile?: string;
}

const PARTS = ["ca", "cert", "key"] as const;

/** Follows the files of the options. While changed files are unusable, it keeps the previous context. */
export class TlsContexts {
  readonly #options: TlsOptions;
  #files: SecureContextOptions;
  #context: SecureContext;

  constructor(options: TlsOptions = {}) {
    const twice = PARTS.find((part) => options[part] !== undefined && options[`${part}File`] !== undefined);
    if (twice) throw new TypeError(`give tls either ${twice} or ${twice}File`);
    this.#options = { ...options };
    this.#files = this.#read();
    this.#context = load({ ...options, ...this.#files });
  }

  current(): SecureContext {
    try {
      const files = this.#read();
      if (!isDeepStrictEqual(files, this.#files)) {
        [this.#context, this.#files] = [load({ ...this.#options, ...files }), files];
      }
    } catch {
      // An issuer may have replaced only some of the files so far.
    }
    return this.#context;
  }

  #read(): SecureContextOptions {
    const files: SecureContextOptions = {};
    for (const part of PARTS) {
      const path = this.#options[`${part}File`];
      if (path !== undefined) files[part] = readFileSync(path);
    }
    return files;
  }
}

function load(tls: SecureContextOptions): SecureContext {
  if (!tls.cert !== !tls.key) throw new TypeError("give tls both cert and key, or neither of them");
  try {
    for (const authority of [tls.ca ?? []].flat()) new X509Certificate(authority); // Node would ignore a bad one
    return createSecureContext({ allowPartialTrustChain: true, ...tls }); // an intermediate CA can be the anchor
  } catch (cause) {
    const advice = "tls needs the contents of PEM files, or their paths in caFile, certFile and keyFile";
    throw new TypeError(`${advice}, and a matching key: ${cause}`, { cause });
  }
}

export function security({ host, secure }: Endpoint, tls: TlsContexts): [ChannelCredentials, ChannelOptions] {
  if (!secure) return [credentials.createInsecure(), {}];
  const current = () =>
    credentials.createFromSecureContext(tls.current(), {
      checkServerIdentity: (_, cert) => checkServerIdentity(host || "localhost", cert),
    });
  // gRPC would send an address as the server name, which TLS forbids. The certificate must still be for the address.
  return [new RenewingCredentials(current), isIP(host) ? { "grpc.ssl_target_name_override": "address.invalid" } : {}];
}

type Connecting = Parameters<ChannelCredentials["_createSecureConnector"]>;

/** Takes the current credentials for each connection. Those of gRPC keep one context for the life of a channel. */
class RenewingCredentials extends ChannelCredentials {
  constructor(private readonly current: () => ChannelCredentials) {
    super();
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(...connecting: Connecting): experimental.SecureConnector {
    const create = () => this.current()._createSecureConnector(...connecting);
    const first = create();
    return {
      connect: (socket) => create().connect(socket),
      waitForReady: () => first.waitForReady(),
      getCallCredentials: () => first.getCallCredentials(),
      destroy: () => first.destroy(),
    };
  }
}
