import { create } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { choose } from "./batch.js";
import type { Calls } from "./calls.js";
import { RejectedError } from "./errors.js";
import { type Data, KeyValue, toBuffer } from "./keys.js";
import { type CallOptions, checkCall } from "./options.js";
import * as pb from "./proto/concord/indexes_pb.js";
import { ascending } from "./query.js";
import { sleep } from "./waiting.js";

const POLL_MILLIS = 200;
const { TEXT, KEYWORD, NUMBER, TIME, GEO } = pb.IndexField_Type;
const TYPES = { text: TEXT, keyword: KEYWORD, number: NUMBER, time: TIME, geo: GEO };
const QUERY = ["text", "where", "prefix", "serializable"] as const;
const methods = pb.Indexes.method;

/** A text field may have a language: `text:english`. */
export type FieldType = keyof typeof TYPES | `text:${string}`;

export interface Query extends CallOptions {
  /** It may come from an end user. */
  text?: string;
  where?: pb.FieldCondition[];
  prefix?: Data;
  /** Answers at once from an index that may lack the latest writes. */
  serializable?: boolean;
}

export interface Search extends Query {
  order?: pb.HitOrder[];
  /** At most 1,000; 10 by default. */
  limit?: number;
  /** `next` of the previous page. */
  after?: string;
  highlight?: boolean;
  count?: boolean;
}

export interface Aggregation<Name> extends Query {
  by?: (string | pb.FieldGrouping)[];
  /** A measure. By default, the rows are ordered by group. */
  orderBy?: Name;
  descending?: boolean;
  limit?: number;
  /** Treats values that could not be indexed as absent. By default, they fail the call. */
  skipInvalid?: boolean;
}

export interface Hit {
  pair: KeyValue;
  score: number;
  /** The distance, if the order has `nearest`. */
  meters: number;
  /** Plain text. `text.slice(start, end)` is a matching word. */
  passages: pb.SearchHit_Passage[];
}

export interface SearchPage {
  hits: Hit[];
  /** The matching keys of all pages, if the search asked for it. */
  count: number | undefined;
  /** Empty on the last page. */
  next: string;
}

export interface Row<Name extends string> {
  /** A value for each grouping. `null`: the keys without the field. */
  group: (string | null)[];
  values: Record<Name, number>;
}

/** A declared index for text search, geo queries and analytics. A query sees each write acknowledged before it. */
export class Index {
  readonly #calls: Calls;

  constructor(
    calls: Calls,
    readonly name: string,
  ) {
    this.#calls = calls;
  }

  /** Declares the index, unless an equal one exists, and waits until it is built. */
  async create(
    paths: Record<string, FieldType>,
    options: CallOptions & { prefix?: Data; wait?: boolean } = {},
  ): Promise<void> {
    checkCall(options, "prefix", "wait");
    const { signal, timeoutMillis } = options;
    const fields = Object.entries(paths).map(([path, description]) => {
      const [type = "", language] = description.split(":");
      return { path, type: choose(TYPES, type), language };
    });
    const index = { name: this.name, prefix: toBuffer(options.prefix ?? ""), fields };
    await this.#calls.send("write", methods.create, { index }, options);
    while (options.wait ?? true) {
      const { ready, problem } = await this.status({ signal, timeoutMillis });
      if (ready) return;
      if (problem) throw new RejectedError(`the index is declared, but not built: ${problem}`, status.UNAVAILABLE);
      await sleep(POLL_MILLIS, this.#calls.life.signal);
    }
  }

  async status(options: CallOptions = {}): Promise<pb.IndexStatus> {
    checkCall(options);
    const answer = await this.#calls.send("read", methods.list, { name: this.name }, options);
    return answer.status ?? create(pb.IndexStatusSchema);
  }

  async drop(options: CallOptions = {}): Promise<void> {
    checkCall(options);
    await this.#calls.send("write", methods.drop, { name: this.name }, options);
  }

  /** Returns one page of hits. */
  async search(search: Search = {}): Promise<SearchPage> {
    checkCall(search, ...QUERY, "order", "limit", "after", "highlight", "count");
    const { order, limit, highlight, count } = search;
    const after = Buffer.from(search.after ?? "", "base64url");
    const request = { query: this.#query(search), order, limit, after, highlight, count };
    const answer = await this.#calls.send(search.serializable ? "local read" : "read", methods.search, request, search);
    return {
      hits: answer.hits.map(({ kv, score, meters, passages }) => ({ pair: new KeyValue(kv), score, meters, passages })),
      count: count ? Number(answer.count) : undefined,
      next: toBuffer(answer.next).toString("base64url"),
    };
  }

  /** Yields all matching pairs in the order of their keys. Each page is a new query. */
  async *scan(query: Query & { pageSize?: number } = {}): AsyncGenerator<KeyValue> {
    checkCall(query, ...QUERY, "pageSize");
    const { pageSize = 1000, ...search } = query;
    let after = "";
    do {
      const page = await this.search({ ...search, order: [ascending("$key")], limit: pageSize, after });
      yield* page.hits.map((hit) => hit.pair);
      after = page.next;
    } while (after);
  }

  /** Computes the named measures for each group. */
  async aggregate<Name extends string>(
    measures: Record<Name, pb.GroupMeasure>,
    options: Aggregation<NoInfer<Name>> = {},
  ): Promise<Row<Name>[]> {
    checkCall(options, ...QUERY, "by", "orderBy", "descending", "limit", "skipInvalid");
    const names = Object.keys(measures);
    const place = options.orderBy === undefined ? 0 : names.indexOf(options.orderBy) + 1;
    if (!place && (options.orderBy || options.descending)) {
      throw new TypeError(`orderBy is ${options.orderBy}: name one of the measures ${names.join(", ")}`);
    }
    const request = {
      query: this.#query(options),
      by: options.by?.map((each) => (typeof each === "string" ? { field: each } : each)),
      measures: Object.values<pb.GroupMeasure>(measures),
      orderBy: options.descending ? -place : place,
      limit: options.limit,
      skipInvalid: options.skipInvalid,
    };
    const kind = options.serializable ? "local read" : "read";
    return (await this.#calls.send(kind, methods.aggregate, request, options)).rows.map((row) => ({
      group: row.group.map((value) => (value.missing ? null : value.text)),
      values: Object.fromEntries(names.map((name, i) => [name, row.values[i]])) as Record<Name, number>,
    }));
  }

  #query(query: Query): pb.IndexQuery {
    const { text, where, prefix = "", serializable } = query;
    return create(pb.IndexQuerySchema, { index: this.name, text, where, prefix: toBuffer(prefix), serializable });
  }
}
