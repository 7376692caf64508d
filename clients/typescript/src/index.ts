export type { Decision, Outcome } from "./decision.js";
export type { Handler } from "./dispatcher.js";
export {
  DiskFullError,
  DivergedError,
  KeyReusedError,
  RetryTimeoutError,
  SierraError,
  TrimmedError,
  WrongVersionError,
} from "./errors.js";
export type { Event, NewEvent } from "./events.js";
export type { FeedOptions, FollowOptions, Page } from "./feed.js";
export type { Parser, Stored } from "./json.js";
export { Delay, Park } from "./rejections.js";
export { Store } from "./store.js";
export type {
  AppendOptions,
  CallOptions,
  ConnectOptions,
  ExecuteOptions,
  ReadOptions,
  StoredResult,
  StoreOptions,
  WriteOptions,
} from "./store.js";
export type { Transaction, TransactionReadOptions } from "./transaction.js";
export type { WorkOptions } from "./worker.js";
