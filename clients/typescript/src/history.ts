import type { Calls } from "./calls.js";
import { CompactedError } from "./errors.js";
import type { CallOptions } from "./options.js";
import { KV, type ResponseHeader } from "./proto/etcd/rpc_pb.js";
import { withRestartAdvice } from "./texts.js";

/** The history of changes that a watch follows. After a restore, the same revisions mean other changes. */
export class History {
  /** Each shard has its own revisions, so only the names are compared. */
  sharded = false;
  /** The header `concord-history`; empty while no member has sent one. */
  #name: string;
  #clusterId?: bigint;
  /** The highest revision that a member has reported. */
  #revision = 0n;

  /** @param name the history of a stored cursor */
  constructor(name = "") {
    this.#name = name;
  }

  /** Notes the first answer of a connection, unless it differs. */
  admit(name: string, header: ResponseHeader | undefined): boolean {
    if (this.#differs(name, header)) return false;
    this.#name = name;
    this.#clusterId = header?.clusterId;
    this.reach(header?.revision);
    return true;
  }

  reach(revision = 0n): void {
    if (revision > this.#revision) this.#revision = revision;
  }

  /**
   * Throws if the cluster has another history. A member that only lags cannot answer this read with its old state.
   *
   * @param reached a revision that the shard of the key has had
   */
  async verify(calls: Calls, key: Buffer, options: CallOptions, reached = 0n): Promise<void> {
    const { answer, history } = await calls.exchange("read", KV.method.range, { key, countOnly: true }, options);
    if (!this.#differs(history, answer.header) && (answer.header?.revision ?? 0n) >= reached) return;
    throw new CompactedError(withRestartAdvice("the keyspace has another history, as after a restore"));
  }

  #differs(name: string, header: ResponseHeader | undefined): boolean {
    if (this.#name && name !== this.#name) return true;
    if (this.sharded || !header || this.#clusterId === undefined) return false;
    return header.revision < this.#revision || (!this.#name && header.clusterId !== this.#clusterId);
  }
}
