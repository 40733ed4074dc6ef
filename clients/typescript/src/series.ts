import { create } from "@bufbuild/protobuf";
import { choose } from "./batch.js";
import type { Calls } from "./calls.js";
import { type CallOptions, checkCall } from "./options.js";
import * as pb from "./proto/concord/series_pb.js";

// A request stays below the default limit of a server.
const MAX_POINTS = 10_000;
const MAX_NAME_BYTES = 500_000;

const { AVG, COUNT, SUM, MIN, MAX, FIRST, LAST } = pb.SeriesColumn_Measure;
const MEASURES = { avg: AVG, count: COUNT, sum: SUM, min: MIN, max: MAX, first: FIRST, last: LAST };
const methods = pb.Series.method;

/** A number of the series with this name and these labels. */
export interface Point {
  name: string;
  value: number;
  labels?: Record<string, string>;
  /** By default, the time of the call. */
  time?: Date;
}

export interface SeriesSelection extends CallOptions {
  /** Further equalities, whose values need no escapes. */
  labels?: Record<string, string>;
}

export interface SeriesRange extends SeriesSelection {
  start?: Date;
  /** The first time behind the range. */
  end?: Date;
  stepMillis?: number;
  /** The value of a step; by default, its average. */
  measure?: keyof typeof MEASURES;
}

/** The time series in the keyspace of the client. Selectors are those of Prometheus. */
export class Series {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /**
   * Stores points in any order. One before the retention is an error; `skipExpired` returns their count. After a
   * failure, some may be stored.
   * The last value for a time wins, so a call with given times may be repeated.
   */
  async append(points: Iterable<Point>, options: CallOptions & { skipExpired?: boolean } = {}): Promise<number> {
    checkCall(options, "skipExpired");
    const skipExpired = options.skipExpired ?? false;
    let expired = 0n;
    for (const series of inBatches(points)) {
      expired += (await this.#calls.send("write", methods.append, { series, skipExpired }, options)).expired;
    }
    return Number(expired);
  }

  /** Yields the points series by series; with a step, one for each step. */
  async *range(selector: string, options: SeriesRange = {}): AsyncGenerator<Required<Point>> {
    checkCall(options, "labels", "start", "end", "stepMillis", "measure");
    const request = create(pb.RangeSeriesRequestSchema, {
      ...select(selector, options),
      fromMillis: options.start === undefined ? undefined : millis(options.start),
      toMillis: options.end === undefined ? undefined : millis(options.end),
      stepMillis: BigInt(Math.ceil(options.stepMillis ?? 0)),
      measures: options.measure ? [choose(MEASURES, options.measure)] : [],
    });
    do {
      const page = await this.#calls.send("read", methods.range, request, options);
      for (const { name, labels, times, values, columns } of page.series) {
        yield* (columns[0]?.values ?? values).map((value, i) => ({
          name,
          value,
          labels,
          time: new Date(Number(times[i])),
        }));
      }
      request.after = page.next;
    } while (request.after.length > 0);
  }

  async *list(selector = "", options: SeriesSelection = {}): AsyncGenerator<Pick<Required<Point>, "name" | "labels">> {
    checkCall(options, "labels");
    const request = create(pb.ListSeriesRequestSchema, select(selector, options));
    do {
      const page = await this.#calls.send("read", methods.list, request, options);
      yield* page.series.map(({ name, labels }) => ({ name, labels }));
      request.after = page.next;
    } while (request.after.length > 0);
  }

  /** Deletes series with all their points, and returns their number. */
  async delete(selector: string, options: SeriesSelection = {}): Promise<number> {
    checkCall(options, "labels");
    return Number((await this.#calls.send("write", methods.delete, select(selector, options), options)).deleted);
  }
}

function* inBatches(points: Iterable<Point>): Generator<pb.SeriesPoints[]> {
  const batch = new Map<string, pb.SeriesPoints>();
  let [count, bytes] = [0, 0];
  for (const { name, value, labels = {}, time = new Date() } of points) {
    if (typeof value !== "number") throw new TypeError(`the value of ${name} is a ${typeof value}: give a number`);
    const identity = JSON.stringify([name, Object.entries(labels).sort()]);
    const series = batch.get(identity) ?? create(pb.SeriesPointsSchema, { name, labels: { ...labels } });
    if (!batch.has(identity)) bytes += Buffer.byteLength(identity);
    batch.set(identity, series);
    series.times.push(millis(time));
    series.values.push(value);
    if (++count === MAX_POINTS || bytes > MAX_NAME_BYTES) {
      yield [...batch.values()];
      batch.clear();
      [count, bytes] = [0, 0];
    }
  }
  if (count > 0) yield [...batch.values()];
}

function select(selector: string, { labels = {} }: SeriesSelection) {
  return { selector, matchers: Object.entries(labels).map(([label, value]) => ({ label, value })) };
}

function millis(time: Date): bigint {
  if (!Number.isInteger(Number(time))) throw new TypeError(`${time} is no time: give a valid Date`);
  return BigInt(Number(time));
}
