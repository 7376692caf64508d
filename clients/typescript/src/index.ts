export type { Position } from "./batch.js";
export type { Decision, Outcome } from "./decision.js";
export type { Handler } from "./handlers.js";
export {
  DiskFullError,
  DivergedError,
  ErasedEventError,
  ExpiredError,
  KeyReusedError,
  MissedEventsError,
  ProjectionError,
  ReadModelTimeoutError,
  RetryTimeoutError,
  SierraError,
  SupersededError,
  TrimmedError,
  WrongVersionError,
} from "./errors.js";
export type { Event, NewEvent } from "./events.js";
export type { FeedOptions, FollowOptions, Page } from "./feed.js";
export type { Evolve, Initial, TransactionFoldOptions } from "./fold.js";
export type { Parser, Stored } from "./json.js";
export { MemoryStore, type MemoryStoreOptions } from "./memory/store.js";
export type { Database } from "./projection/database.js";
export type { PostgresClient, PostgresPool } from "./projection/postgres-driver.js";
export type { ProjectOptions } from "./projection/projection.js";
export type { ResetOptions } from "./projection/reset.js";
export type { Deletion, Filter } from "./projection/selection.js";
export type { SqliteDatabase } from "./projection/sqlite-driver.js";
export type { WaitOptions, WaitTarget } from "./projection/wait.js";
export { Delay, Park } from "./rejections.js";
export type { SnapshotOptions } from "./snapshots.js";
export { Store } from "./store.js";
export type {
  AppendOptions,
  CallOptions,
  ConnectOptions,
  ExecuteOptions,
  FoldOptions,
  ReadOptions,
  StoredResult,
  StoreOptions,
  WriteOptions,
} from "./store.js";
export type { Transaction, TransactionReadOptions } from "./transaction.js";
export type { WorkOptions } from "./worker.js";
