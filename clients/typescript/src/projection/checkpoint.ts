import type { Event } from "../events.js";

export const TABLE = "sierradb_read_models";
export const CREATE_TABLE = `CREATE TABLE IF NOT EXISTS ${TABLE} (name TEXT PRIMARY KEY, token TEXT NOT NULL)`;

/** Replaces the token while handlers run, and is stored only if one commits a part of its page. */
export const INCOMPLETE = "incomplete";

const MAX_CAUSES = 8;

/** An event, and the handler that applies it. */
export interface Change {
  event: Event;
  handler: (db: unknown, event: Event) => unknown;
}

/** A read model's row in the application's database. Each method can throw `RetryableError`. */
export interface Checkpoint {
  /** Whether a transaction can wait for a handler's promise. */
  readonly awaitsHandlers: boolean;
  /** Returns the committed token, or undefined if the table or the row is missing. */
  read(): Promise<string | undefined>;
  /** Creates the table and the row, unless they exist. */
  create(): Promise<void>;
  /** Commits changes with the token `to`. Returns false if the stored token is no longer `from`. */
  advance(from: string, to: string, changes: readonly Change[]): Promise<boolean>;
}

/** A temporary failure of the database. A commit may have succeeded nevertheless. */
export class RetryableError extends Error {
  constructor(cause: unknown) {
    super(String(cause instanceof AggregateError ? cause.errors : cause), { cause });
  }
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
