import { isAsyncFunction } from "node:util/types";
import type { Checkpoint } from "./checkpoint.js";
import { DEFINITION_PREFIX } from "./definition.js";
import { isName } from "./location.js";
import { isPostgres, type PostgresPool } from "./postgres-driver.js";
import { PostgresCheckpoint } from "./postgres.js";
import { isSqlite, type SqliteDatabase } from "./sqlite-driver.js";
import { SqliteCheckpoint } from "./sqlite.js";

/** The database of a read model. */
export type Database = PostgresPool | SqliteDatabase;

/** Returns a read model's checkpoint. The signal interrupts an operation that waits. */
export function checkpointOf(name: string, db: Database, signal: AbortSignal): Checkpoint {
  if (!isName(name)) throw new TypeError("a read model needs a name");
  if (name.startsWith(DEFINITION_PREFIX)) {
    throw new TypeError(`the name of a read model must not start with ${DEFINITION_PREFIX}`);
  }
  if (db && typeof db === "object") {
    if (isSqlite(db)) return new SqliteCheckpoint(db, name);
    if (isPostgres(db)) return new PostgresCheckpoint(db, name, signal);
  }
  throw new TypeError(
    "expected a Pool of pg (a Client cannot reconnect), or a database of better-sqlite3 or of " +
      "node:sqlite",
  );
}

/** Rejects an asynchronous handler before the handler can run outside a transaction. */
export function checkSynchronous(checkpoint: Checkpoint, handlers: readonly unknown[]): void {
  if (!checkpoint.awaitsHandlers && handlers.some(isAsyncFunction)) {
    throw new TypeError("a handler for SQLite must be synchronous");
  }
}
