// The parts of queries. They are messages, so no value needs an escape.

import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { choose } from "./batch.js";
import { checkNames } from "./options.js";
import * as pb from "./proto/concord/indexes_pb.js";

export type Value = string | number | bigint | boolean | Date;
export type Place = { lat: number; lon: number };

const { MINUTE, HOUR, DAY, WEEK, MONTH, QUARTER, YEAR } = pb.FieldGrouping_Unit;
const UNITS = { minute: MINUTE, hour: HOUR, day: DAY, week: WEEK, month: MONTH, quarter: QUARTER, year: YEAR };
const { COUNT, SUM, MIN, MAX, AVG, PERCENTILE } = pb.GroupMeasure_Function;
const FUNCTIONS = { count: COUNT, sum: SUM, min: MIN, max: MAX, avg: AVG };

const text = (value: Value = "") => (value instanceof Date ? value.toISOString() : String(value));

function condition(field: string, test: MessageInitShape<typeof pb.FieldConditionSchema>["test"]): pb.FieldCondition {
  return create(pb.FieldConditionSchema, { field, test });
}

/** The field has one of the values. */
export const equals = (field: string, ...values: Value[]) =>
  condition(field, { case: "anyOf", value: { values: values.map(text) } });

export function inRange(field: string, bounds: { atLeast?: Value; above?: Value; atMost?: Value; below?: Value }) {
  checkNames(bounds, "atLeast", "above", "atMost", "below");
  const [atLeast, above, atMost, below] = [bounds.atLeast, bounds.above, bounds.atMost, bounds.below].map(text);
  return condition(field, { case: "range", value: { atLeast, above, atMost, below } });
}

export const startsWith = (field: string, value: string) => condition(field, { case: "startsWith", value });

export const present = (field: string) => condition(field, { case: "exists", value: true });

/** The field has the wrong type; without a name, any field. */
export const invalid = (field = "") => condition(field, { case: "invalid", value: true });

export const within = (field: string, center: Place, meters: number) =>
  condition(field, { case: "circle", value: { center, meters } });

export const inBox = (field: string, value: { south: number; west: number; north: number; east: number }) =>
  condition(field, { case: "box", value });

export const inPolygon = (field: string, geoJson: string | object) =>
  condition(field, { case: "polygon", value: typeof geoJson === "string" ? geoJson : JSON.stringify(geoJson) });

export const either = (...conditions: pb.FieldCondition[]) => condition("", { case: "either", value: { conditions } });

export const not = (other: pb.FieldCondition): pb.FieldCondition => ({ ...other, negated: !other.negated });

export const ascending = (field: string) => create(pb.HitOrderSchema, { field });

export const descending = (field: string) => create(pb.HitOrderSchema, { field, descending: true });

export const nearest = (field: string, place: Place) => create(pb.HitOrderSchema, { field, nearest: place });

export const byInterval = (field: string, interval: number) => create(pb.FieldGroupingSchema, { field, interval });

export const byTime = (field: string, unit: keyof typeof UNITS, timeZone = "") =>
  create(pb.FieldGroupingSchema, { field, unit: choose(UNITS, unit), timeZone });

export const measure = (name: keyof typeof FUNCTIONS, field = "") =>
  create(pb.GroupMeasureSchema, { function: choose(FUNCTIONS, name), field });

export const percentile = (field: string, percent: number) =>
  create(pb.GroupMeasureSchema, { function: PERCENTILE, field, percent });
