import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type { Duplex } from "./duplex.js";
import { toBuffer } from "./keys.js";
import { type Headers, type Member, pathOf } from "./member.js";
import { Lease } from "./proto/etcd/rpc_pb.js";
import type { Router } from "./router.js";

/** A stream is replaced if a renewal has waited this long. */
const PATIENCE_MILLIS = 2000;
const METHOD = Lease.method.leaseKeepAlive;

/**
 * One stream for the renewals of all leases of a client.
 *
 * It has a connection of its own to the preferred member, so no other call can delay it. It repeats nothing: a lease
 * whose renewal fails or is late here sends a call of its own, which searches for a member and logs in as each read does.
 */
export class Renewals {
  #stream?: RenewalStream;
  #leases = 0;

  constructor(
    private readonly router: Router,
    private readonly headers: () => Promise<Headers>,
  ) {}

  /** Counts the open leases. The stream ends with the last one. */
  count(change: number): void {
    this.#leases += change;
    if (this.#leases === 0) this.#stream?.end();
  }

  /** Returns the new time to live; `undefined` after a failure. */
  async renew(id: bigint): Promise<bigint | undefined> {
    const member = this.router.members[0]?.forRenewals();
    if (!member) return undefined;
    if (!this.#stream?.serves(member)) {
      this.#stream?.end();
      this.#stream = new RenewalStream(member, this.headers);
    }
    return this.#stream.add(id);
  }
}

/** In a sharded keyspace, the responses can have another order than the requests. */
class RenewalStream {
  readonly #pending: { id: bigint; sent: number; resolve: (ttl?: bigint) => void }[] = [];
  #call?: Duplex;
  #ended = false;

  constructor(
    private readonly member: Member,
    headers: () => Promise<Headers>,
  ) {
    const end = () => this.end(); // the call of each lease reports a failure
    this.#run(headers).then(end, end);
  }

  serves(member: Member): boolean {
    const late = performance.now() - (this.#pending[0]?.sent ?? Infinity) > PATIENCE_MILLIS;
    return member === this.member && !(this.#ended || late || (this.#call && member.outdated));
  }

  add(id: bigint): Promise<bigint | undefined> {
    this.#send(id);
    return new Promise((resolve) => this.#pending.push({ id, sent: performance.now(), resolve }));
  }

  end(): void {
    this.#ended = true;
    this.#call?.close();
    for (const { resolve } of this.#pending.splice(0)) resolve();
  }

  async #run(headers: () => Promise<Headers>): Promise<void> {
    if (await this.member.check()) return;
    const sent = await headers();
    if (this.#ended) return;
    this.#call = this.member.duplex(pathOf(METHOD), sent, (data) => {
      const { ID, TTL } = fromBinary(METHOD.output, data);
      const index = this.#pending.findIndex(({ id }) => id === ID);
      if (index >= 0) this.#pending.splice(index, 1)[0]?.resolve(TTL);
      else this.end();
    });
    for (const { id } of this.#pending) this.#send(id);
    await this.#call.done;
  }

  #send(ID: bigint): void {
    this.#call?.send(toBuffer(toBinary(METHOD.input, create(METHOD.input, { ID }))));
  }
}
