import type { Checkpoint } from "./checkpoint.js";
import { isPostgres, type PostgresPool } from "./postgres-session.js";
import { PostgresCheckpoint } from "./postgres.js";
import { isSqlite, SqliteCheckpoint, type SqliteDatabase } from "./sqlite.js";

/** The database of a read model. */
export type Database = PostgresPool | SqliteDatabase;

/** Returns a read model's checkpoint. The signal interrupts an operation that waits. */
export function checkpointOf(name: string, db: Database, signal: AbortSignal): Checkpoint {
  if (typeof name !== "string" || name === "") throw new TypeError("a read model needs a name");
  if (db && typeof db === "object") {
    if (isSqlite(db)) return new SqliteCheckpoint(db, name);
    if (isPostgres(db)) return new PostgresCheckpoint(db, name, signal);
  }
  throw new TypeError(
    "expected a Pool of pg (a Client cannot reconnect), or a database of better-sqlite3 or of " +
      "node:sqlite from Node.js 22.16 or later",
  );
}
