import * as grpc from "@grpc/grpc-js";
import { RejectedError } from "./errors.js";
import { onAbort, type Scope } from "./waiting.js";

type DuplexCall = grpc.ClientDuplexStream<Buffer, Buffer>;

/** A call with many requests. It passes each response on at once. */
export class Duplex {
  headers = new grpc.Metadata();
  failure?: RejectedError;
  /** Resolves at the end, with the failure if there is one. */
  readonly done: Promise<RejectedError | undefined>;
  #call?: DuplexCall;
  /** The steps that wait for a free stream. */
  readonly #early: ((call: DuplexCall) => void)[] = [];

  constructor(
    member: { endpoint: { text: string }; failure(error: grpc.ServiceError): RejectedError },
    private readonly life: Scope,
    start: (listen: (call: DuplexCall) => DuplexCall) => Promise<unknown>,
    receive: (message: Buffer) => void,
  ) {
    this.done = new Promise((resolve) => onAbort(life.signal, () => resolve(this.failure)));
    const fail = (error: unknown) => {
      if (this.ended) return;
      this.failure =
        error instanceof RejectedError
          ? error
          : new RejectedError(String(error), grpc.status.INTERNAL, member.endpoint.text);
      this.close();
    };
    start((call) => {
      let failure: RejectedError | undefined;
      this.#call = call;
      call.on("metadata", (headers) => {
        this.headers = headers;
      });
      call.on("data", (message) => {
        try {
          if (!this.ended) receive(message);
        } catch (error) {
          fail(`the response is unreadable: ${error}`);
        }
      });
      call.on("error", (error: grpc.ServiceError) => {
        if (!this.ended && error.metadata) failure = member.failure(error);
      });
      call
        .on("end", () => (failure ? fail(failure) : this.close()))
        .on("close", () => fail(failure ?? "the call is closed"));
      for (const step of this.#early.splice(0)) step(call);
      return call;
    }).catch(fail);
  }

  get started(): boolean {
    return Boolean(this.#call);
  }

  get ended(): boolean {
    return this.life.signal.aborted;
  }

  send(message: Buffer): void {
    this.#perform((call) => call.write(message));
  }

  halfClose(): void {
    this.#perform((call) => call.end());
  }

  close(): void {
    this.life.abort("the call has ended");
  }

  #perform(step: (call: DuplexCall) => void): void {
    if (this.ended) return;
    if (this.#call) step(this.#call);
    else this.#early.push(step);
  }
}
