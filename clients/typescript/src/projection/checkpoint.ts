import { SierraError } from "../errors.js";
import type { Event } from "../events.js";

export const TABLE = "sierradb_read_models";
export const COLUMNS = "(name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)";

const MAX_CAUSES = 8;

export interface SchemaOptions {
  /**
   * The schema of the table `sierradb_read_models`, or in SQLite an attached database. By default,
   * PostgreSQL's search path decides, and SQLite uses `main`. The option does not affect the
   * application's statements.
   */
  schema?: string;
}

/** An event, and the handler that applies it. */
export interface Change {
  event: Event;
  handler: (db: unknown, event: Event) => unknown;
}

/** Where the table was found. */
export interface Location {
  schema: string;
  /** The schema in which new tables are created, if the search path has led to another schema. */
  bypassedSchema?: string;
}

/**
 * A read model's row in the application's database. Each asynchronous method can throw
 * `RetryableError`. Those that use the row require that `findTable` has succeeded, and throw
 * `MissingTableError` if the table has vanished since.
 */
export interface Checkpoint {
  /** Whether a transaction can wait for a handler's promise. */
  readonly awaitsHandlers: boolean;
  /** Keeps a connection available, until the returned function is called. */
  reserveConnection(): () => void;
  /** Throws if the application has closed the database. */
  checkOpen(): void;
  /** Looks for the table. All later statements use the table that was found. */
  findTable(): Promise<Location | undefined>;
  /** Creates the table, unless it exists. */
  createTable(): Promise<void>;
  /** Returns the committed token, or undefined if the row is missing. */
  read(): Promise<string | undefined>;
  /** Inserts the row with an empty token, unless the row exists. */
  insert(): Promise<void>;
  /** Commits changes with the token `to`. Returns false if the stored token is no longer `from`. */
  advance(from: string, to: string, changes: Iterable<Change>): Promise<boolean>;
  /**
   * Locks the row, runs `clear`, and replaces the token, in one transaction. Returns the new token,
   * or undefined without running `clear` if the row is missing.
   */
  replace(
    replacementOf: (token: string) => string,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined>;
}

/** A temporary failure of the database. A commit may have succeeded nevertheless. */
export class RetryableError extends Error {
  constructor(cause: unknown) {
    super(String(cause instanceof AggregateError ? cause.errors : cause), { cause });
  }
}

/** The table of the checkpoints does not exist, or no longer exists. */
export class MissingTableError extends SierraError {}

export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** Returns the table's name for a statement. */
export function tableIn(schema: string | undefined): string {
  return schema === undefined ? TABLE : `${quoteIdentifier(schema)}.${TABLE}`;
}

/** The properties by which the drivers classify their errors. */
export interface DriverError {
  message?: string;
  code?: unknown;
  errcode?: number;
  severity?: string;
  cause?: unknown;
}

/** Returns an error and its causes, because handlers and query builders wrap a driver's errors. */
export function causesOf(error: unknown): DriverError[] {
  const causes: DriverError[] = [];
  for (let next = error; next && causes.length < MAX_CAUSES; next = (next as DriverError).cause) {
    causes.push(next);
  }
  return causes;
}
