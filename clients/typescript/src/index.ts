/// <reference types="node" preserve="true" />
/// <reference lib="esnext.disposable" preserve="true" />

export { status as Code } from "@grpc/grpc-js";
export type { AddBounds, AddOptions } from "./addition.js";
export type { BatchOptions, BatchResult, Condition, Operation, Page, ReadOptions, ScanOptions } from "./batch.js";
export { compare, exists, missing, unchanged, valueIs } from "./batch.js";
export type { PartitionBy } from "./buckets.js";
export { Client, type KeyspaceOptions, type PutOptions } from "./client.js";
export type { Lock } from "./coordination.js";
export type { CopyListener, LocalCopy, LocalCopyOptions } from "./copy.js";
export {
  ClosedError,
  CompactedError,
  ConcordError,
  ConflictError,
  LeaseLostError,
  OutcomeUnknownError,
  OverdueError,
  PutManyError,
  RejectedError,
  UnreachableError,
} from "./errors.js";
export type { Data, Entry, KeyRange, Keys, KeyValue } from "./keys.js";
export { ALL_KEYS, between, prefix } from "./keys.js";
export type { Lease, LeaseOptions } from "./lease.js";
export type { PutManyOptions } from "./many.js";
export type { CallOptions, ClientOptions, User, WriteOptions } from "./options.js";
export * as query from "./query.js";
export type { Aggregation, FieldType, Hit, Index, Query, Row, Search, SearchPage } from "./search.js";
export type { Point, Series, SeriesRange, SeriesSelection } from "./series.js";
export type { TransactOptions } from "./store.js";
export type { TlsOptions } from "./tls.js";
export type { InKeyspace, Transaction, TransactionOptions } from "./transaction.js";
export type { Watch, WatchEvent, WatchOptions } from "./watch.js";
