export type { etcd, v1 } from "proto-schema";
export * from "./calls";
export * from "./cluster";
export type { Input, Method, RequestOf, ResponseOf } from "./codec";
export * from "./errors";
export * from "./hooks";
export * from "./load";
export * from "./observable";
export * from "./session";
