import { isAsyncFunction } from "node:util/types";
import type { Checkpoint, SchemaOptions } from "./checkpoint.js";
import { isPostgres, type PostgresPool } from "./postgres-driver.js";
import { PostgresCheckpoint } from "./postgres.js";
import { isSqlite, SqliteCheckpoint, type SqliteDatabase } from "./sqlite.js";

/** The database of a read model. */
export type Database = PostgresPool | SqliteDatabase;

/** Returns a read model's checkpoint. The signal interrupts an operation that waits. */
export function checkpointOf(
  name: string,
  db: Database,
  { schema }: SchemaOptions,
  signal: AbortSignal,
): Checkpoint {
  if (!isName(name)) throw new TypeError("a read model needs a name");
  if (schema !== undefined && !isName(schema)) throw new TypeError("schema must be a name");
  if (db && typeof db === "object") {
    if (isSqlite(db)) return new SqliteCheckpoint(db, name, schema);
    if (isPostgres(db)) return new PostgresCheckpoint(db, name, schema, signal);
  }
  throw new TypeError(
    "expected a Pool of pg (a Client cannot reconnect), or a database of better-sqlite3 or of " +
      "node:sqlite from Node.js 22.16 or later",
  );
}

/** Rejects an asynchronous handler before the handler can run outside a transaction. */
export function checkSynchronous(checkpoint: Checkpoint, handlers: readonly unknown[]): void {
  if (!checkpoint.awaitsHandlers && handlers.some(isAsyncFunction)) {
    throw new TypeError("a handler for SQLite must be synchronous");
  }
}

function isName(name: unknown): boolean {
  return typeof name === "string" && name !== "" && !name.includes("\0");
}
